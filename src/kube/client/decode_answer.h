// What an HTTP response to an api::Request says: the other way of request_url.h.
#pragma once

#include <string_view>

#include "kube/api/request.h"
#include "lib/http/client.h"

namespace skerry::client {

// A response with a status other than 2xx becomes an Error.
Result<api::Response> decode_answer(api::Verb verb, http::ClientResponse response);
// What an unsuccessful response means.
Error error_of_answer(const http::ClientResponse& response, std::string_view body);

}  // namespace skerry::client
