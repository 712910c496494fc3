#include "repository.h"

#include "kernel.h"

namespace skerry::sim {
namespace {

constexpr int kFixedObjects = 5;
constexpr size_t kMostMovable = 3;
constexpr const char* kTypo = "data: {unclosed\n";

std::string application_manifest(const std::string& name, const std::string& path) {
  return "{apiVersion: skerry.io/v1, kind: Application, metadata: {name: " + name +
         ", namespace: kube-system}, spec: {source: " + kRepositorySource + ", path: " + path +
         ", targetNamespace: default}}\n";
}

}  // namespace

Repository::Repository() : directories_(2 + below(2)) {
  for (Directory& directory : directories_) {
    directory.application = directory.path = new_name("app-");
    for (int i = 0; i < kFixedObjects; ++i) directory.fixed.insert(new_name("fixed-"));
  }
  while (movable_.size() < kMostMovable) movable_[new_name("movable-")] = below(directories_.size());
  commit("the first");
}

std::set<std::string> Repository::applications() const {
  std::set<std::string> names{kRootApplication};
  for (const Directory& directory : directories_) names.insert(directory.application);
  return names;
}

// Empty if the chosen change is not possible now.
std::string Repository::change_one(const Owns& owns) {
  const size_t index = below(directories_.size());
  Directory& directory = directories_[index];
  const bool is_read = directory.wrong_path.empty();
  const auto movable = std::next(movable_.begin(), static_cast<ptrdiff_t>(below(movable_.size() + 1)));
  switch (below(12)) {
    case 0:
      if (!is_read || movable_.size() == kMostMovable) return "";
      return "add " + movable_.emplace(new_name("movable-"), index).first->first;
    case 1:
      return movable == movable_.end() ? "" : "remove " + movable_.extract(movable).key();
    case 2:
    case 3:
    case 4:
      if (!is_read || movable == movable_.end()) return "";
      movable->second = index;
      directory.has_typo = directory.has_typo || one_in(4);
      return "move " + movable->first + " to " + directory.application + (directory.has_typo ? " with a typo" : "");
    case 5:
      (one_in(5) ? root_has_typo_ : directory.has_typo) = true;
      return "a typo";
    case 6:
    case 7:
      root_has_typo_ = false;
      for (Directory& each : directories_) each.has_typo = false;
      return "no typos";
    case 8: {
      if (!is_read) return "";
      const std::string old = std::exchange(directory.application, new_name("app-"));
      if (one_in(2)) directory.path = directory.application;
      return "rename " + old + " to " + directory.application + " at " + directory.path;
    }
    case 9:
      if (!std::exchange(directory.wrong_path, "").empty()) return "the right path for " + directory.application;
      // Only pruneLimit protects from a wrong path, so the objects must be this Application's, and many.
      if (!owns(directory.application, directory.fixed)) return "";
      std::erase_if(movable_, [&](const auto& object) { return object.second == index; });
      directory.wrong_path = new_name("wrong-");
      return "a wrong path for " + directory.application;
    default:
      ++directory.version;
      return "new values in " + directory.application;
  }
}

void Repository::change(const Owns& owns) {
  std::string message;
  for (uint64_t left = 1 + below(3); left > 0;)
    if (const std::string done = change_one(owns); !done.empty()) {
      message += (message.empty() ? "" : ", ") + done;
      --left;
    }
  commit(message);
}

void Repository::correct_all() {
  root_has_typo_ = false;
  ++root_version_;
  for (Directory& directory : directories_) {
    directory.has_typo = false;
    directory.wrong_path.clear();
    ++directory.version;
  }
  commit("correct all mistakes");
}

std::string Repository::add_object() {
  const std::string name = new_name("movable-");
  movable_[name] = 0;
  commit("add " + name);
  return name;
}

void Repository::remove_object(const std::string& name) {
  movable_.erase(name);
  commit("remove " + name);
}

void Repository::commit(const std::string& message) {
  std::map<std::string, std::string> files;
  objects_.clear();
  const auto add = [&](const std::string& path, const std::string& name, int version) {
    objects_[name] = std::to_string(version);
    files[path + "/" + name + ".yaml"] =
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + "}, data: {value: '" + objects_[name] + "'}}\n";
  };
  bool has_typo = root_has_typo_;
  add(kRootApplication, "of-root", root_version_);
  if (root_has_typo_) files["root/typo.yaml"] = kTypo;
  for (const Directory& directory : directories_) {
    const std::string& read = directory.wrong_path.empty() ? directory.path : directory.wrong_path;
    files["root/" + directory.application + ".yaml"] = application_manifest(directory.application, read);
    for (const std::string& name : directory.fixed) add(directory.path, name, directory.version);
    if (!directory.wrong_path.empty())
      for (int i = 0; i < kFixedObjects; ++i) add(read, read + "-" + std::to_string(i), directory.version);
    if (directory.has_typo) files[read + "/typo.yaml"] = kTypo;
    has_typo = has_typo || directory.has_typo;
  }
  for (const auto& [name, index] : movable_) add(directories_[index].path, name, directories_[index].version);
  if (!has_typo) good_ = objects_;
  head_ = {tree::Tree::of(std::move(files)), "commit-" + std::to_string(++commits_)};
  note(head_.revision + ": " + message);
}

}  // namespace skerry::sim
