// Parents: finds what defines an Application, and the Applications that apply those objects.
//
// An Application's definition is the object that it is generated from, such as a HelmChart or a Kustomization, or else
// the Application itself. Its parent is the Application that applies the definition.
#pragma once

#include <string>
#include <vector>

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/intents.h"

namespace skerry::gitops {

// The ConfigMaps and Secrets from which an Application takes values and variables.
std::vector<ObjectId> value_objects_of(const Json& application);
// The names of its Source and of those that it includes.
std::vector<std::string> source_names_of(const Json& application);

class Parents {
 public:
  Parents(Account& account, Sources& sources, Translator& translator)
      : account_(account), sources_(sources), translator_(translator) {}

  // Of an Application or a Source.
  ObjectId definition_of(const Json& generated) const;
  // The definition first, then the other objects that determine what is rendered. They need not exist.
  Result<std::vector<ObjectId>> settings_of(const Json& application);
  // The Application that applies an object, or null.
  Result<Json> applier_of(const ObjectId& id);
  Result<Json> parent_of(const Json& application);
  Result<Suppliers> suppliers_of(const Json& application);
  // Whether neither it nor an ancestor has come from a hub.
  Result<bool> is_local(const Json& application);

  bool hub_rolls_back(const Json& application) const;
  Result<bool> parent_rolls_back(const Json& application);
  // Identifies the runs in which a hub's rollback has changed its settings. Empty if there are none.
  Result<std::string> rollbacks_of_settings(const Json& application);

  // Why an Application is being deleted.
  struct Deletion {
    bool is_rollback = false;  // of the revision that created it, or created an ancestor
    bool orphans = false;      // It, or an ancestor that is deleted with it, would otherwise leave its objects.
  };
  Result<Deletion> deletion_of(const Json& application);

 private:
  Result<bool> is_root_that_hub_undoes(const Json& application);

  Account& account_;
  Sources& sources_;
  Translator& translator_;
};

}  // namespace skerry::gitops
