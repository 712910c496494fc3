// ApplicationChange: what becomes of one application at a site, whatever that site's rules are.
#pragma once

#include <span>

#include "delivery/fleet/layout/layout.h"
#include "delivery/fleet/plan/difference.h"
#include "delivery/fleet/plan/finding.h"

namespace skerry::fleet {

struct ObjectChange {
  std::string object{};
  std::string action{};  // add, change, remove; keep: it is in git no longer, but is not pruned
  std::vector<FieldChange> fields{};
  bool operator==(const ObjectChange&) const = default;
};

struct ApplicationChange {
  struct Write {
    std::string object{};
    RenderedObjectPtr before{}, after{};
    bool changes = true;
    std::vector<FieldChange> fields{};
    bool recurs = false;  // other sites have these very objects
  };

  // Either may be null. `last`: the application's writes at another site; objects that they have are not compared
  // again.
  static ApplicationChange between(const std::string& name, const Package* before, const Package* after,
                                   std::span<const Write> last = {});

  std::string name{};
  std::string action{};  // add, change, remove; "": it stays as it is
  std::vector<ObjectChange> objects{};
  std::vector<Write> writes{};  // of unchanged objects, too
  std::string made_namespace{};
  std::vector<Finding> findings{};
};

}  // namespace skerry::fleet
