// What Filters make of a request and of its answer. Pure.
#pragma once

#include "net/ingress/message.h"
#include "net/ingress/table.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {

// What follows the part of a path, as it was sent, of which plain_path has made `plain_size` bytes.
std::string_view raw_rest(std::string_view raw, size_t plain_size);

// The answer to a preflight, or a redirect. Status 0: the request goes on.
Answer own_answer(const Filters& filters, const Route& route, const http::Request& request, const Visitor& visitor);
void edit_question(const Filters& filters, const Route& route, const http::Request& request, Question& question);
void edit_answer(const Filters& filters, const http::Request& request, http::Headers& answer);

}  // namespace skerry::ingress
