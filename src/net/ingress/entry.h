// What is behind a door for a name. Pure.
#pragma once

#include "net/ingress/table.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {

// Null: the Ingresses, if the door has them; else nobody.
const Listener* listener_for(const Table& table, const Door& door, std::string_view name);

struct Entry {
  const Site* site = nullptr;  // null: see the status
  int status = 404;            // 421: not on this connection; 308: only over TLS
};
// For a request whose Host is `name`, by the table of now: its connection may be older.
Entry entry_for(const Table& table, const Visitor& visitor, std::string_view name);

// Serves Table::hosts on these ports. A door there that is for all addresses is shared, or, if it speaks another
// protocol, left as it is.
void open_to_ingresses(Table& table, uint16_t http_port, uint16_t https_port);

}  // namespace skerry::ingress
