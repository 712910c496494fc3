// Holding: what the server has given a box that can be swapped, and where a box keeps what belongs to that.
//
//   <dir>/holding.json   its deed and secret, and who else is of its site
//   <dir>/ledger.json    what it has left with its keepers last
//   <dir>/kept/<name>/   what it knows of a neighbour, and that one's estate (shelf.h)
//   <dir>/name           of the node, where this box has inherited it
//   <dir>/unrestored     this host got the node's name without restoring the volumes that its peers have
//   <dir>/replaced       the deed of its heir: this box is the node no more
#pragma once

#include <map>
#include <string>

#include "lib/base/clock.h"
#include "ops/replace/deed.h"

namespace skerry::estate {

inline constexpr size_t kMostMembers = 16;

struct Holding {
  // id: what the Node's annotation says. members: by name {key: of recovery, port}, this node too. everyMs, freezeMs,
  // room. deed, secret: missing where the server hands it to an heir, who has made its own.
  Json value;
  Holder holder;

  static Result<Holding> from(Json value);
  static Result<Holding> load(const std::string& dir);  // NotFound: this box has none
  Status save(const std::string& dir) const;
  void set(Holder next);

  const std::string& name() const { return holder.deed.name; }
  const Json& members() const { return json::object_or_empty(json::find(value, "members")); }
  // Is it a member's, and by the code that counts now?
  bool honours(const Deed& deed) const { return deed.is_by(json::str(members(), {deed.name, "key"})); }
  bool yields_to(const Deed& deed) const { return deed.name == name() && deed.follows(holder.deed) && honours(deed); }
  milliseconds every() const;
};

// Notes that this box has an heir.
Status note_replaced(const std::string& dir, const Deed& heir);
Status note_replaced(const std::string& dir);       // on the server's word
Error replaced_error();                             // Forbidden, with words for whoever finds the box
Status check_not_replaced(const std::string& dir);  // that, once it is noted

// Small files of JSON. Null where there is none to be read.
Json read_note(const std::string& path);
Status write_note(const std::string& path, const Json& value);

}  // namespace skerry::estate
