// What becomes of a CustomResourceDefinition's names: pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "lib/json/json.h"

namespace skerry::controllers {

// The names that definitions have been given, by group; each belongs to one definition. Those of built-in kinds are
// never to be had.
class AcceptedNames {
 public:
  AcceptedNames();
  // status.acceptedNames of a definition ("boats.example.com") at a revision; older ones than known are ignored.
  void set(const std::string& definition, int64_t revision, const Json& accepted);
  void erase(const std::string& definition);
  // Does the name belong to another definition of the same group? `kind`: a kind or list kind, else a resource.
  bool is_taken(const std::string& definition, const std::string& name, bool kind) const;

 private:
  struct Given {
    int64_t revision = 0;
    std::set<std::string> resources, kinds;
  };
  std::map<std::string, Given> given_;
  // "example.com/boats", "example.com/kind/Boat" -> definition, "" for built-in kinds.
  std::map<std::string, std::string> owners_;
};

// Gives the definition the names that are free or its own already, and says so in the condition NamesAccepted;
// Established begins as False. True if the status changed.
bool accept_names(Json& definition, const AcceptedNames& all, const std::string& now);

}  // namespace skerry::controllers
