// Repository: the files that a user keeps in git, and the changes that a seed makes to them.
//
// The directory root/ defines an Application for each of the other directories. All other objects are ConfigMaps. The
// name of a removed object is never used again, so a deletion cannot race with a commit that brings the object back.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "delivery/source/source.h"

namespace skerry::sim {

inline constexpr const char* kRepositorySource = "repository";
inline constexpr const char* kRootApplication = "root";

class Repository {
 public:
  Repository();

  // Whether the cluster has these ConfigMaps, and they belong to this Application.
  using Owns = std::function<bool(const std::string& application, const std::set<std::string>& objects)>;
  // One commit with a few changes.
  void change(const Owns& owns);
  // One commit that corrects all mistakes and changes every object.
  void correct_all();
  // One commit each. The first returns the name of its object.
  std::string add_object();
  void remove_object(const std::string& name);

  const source::Snapshot& head() const { return head_; }
  const std::map<std::string, std::string>& objects() const { return objects_; }  // of the head, with their values
  std::set<std::string> applications() const;
  // In the last commit without a typo, or in the head. An object in a directory that a wrong path misses counts too.
  bool must_keep(const std::string& object) const { return good_.contains(object) || objects_.contains(object); }

 private:
  struct Directory {
    std::string application{}, path{};
    std::set<std::string> fixed{};  // more than pruneLimit allows to vanish
    std::string wrong_path{};       // its Application reads this one, with other objects, instead
    bool has_typo = false;
    int version = 0;
  };

  std::string new_name(const char* prefix) { return prefix + std::to_string(++names_); }
  std::string change_one(const Owns& owns);
  void commit(const std::string& message);

  std::vector<Directory> directories_;
  std::map<std::string, size_t> movable_;  // by name: its directory
  bool root_has_typo_ = false;
  int names_ = 0, commits_ = 0, root_version_ = 0;
  source::Snapshot head_;
  std::map<std::string, std::string> objects_, good_;
};

}  // namespace skerry::sim
