#include "delivery/source/git_objects.h"

#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"

namespace skerry::source {

namespace {

constexpr char kSubmoduleCommit[] = "submodule";  // in the kept table, in place of the type

const char* git_type_name(GitType type) {
  static constexpr const char* kNames[] = {"commit", "tree", "blob", "tag"};
  return kNames[static_cast<int>(type) - 1];
}

}  // namespace

bool is_git_id(std::string_view text) {
  return (text.size() == 40 || text.size() == 64) && text.find_first_not_of("0123456789abcdef") == text.npos;
}

std::string git_header(std::string_view object, std::string_view name) {
  for (std::string_view line; !(line = take_until(object, '\n')).empty();)
    if (take_until(line, ' ') == name) return std::string(line);
  return "";
}

GitObjects::GitObjects(const Job& job, size_t id_digits, const tree::Tree& kept)
    : job_(job), id_digits_(id_digits), kept_(kept.contents()) {
  for (const tree::File& file : kept.files()) {
    std::string_view name = file.path;
    const std::string id(take_until(name, '.'));
    if (id.size() == id_digits && name == kSubmoduleCommit)
      objects_[id] = {.digest = file.digest,
                      .size = static_cast<uint32_t>(file.size),
                      .type = GitType::kCommit,
                      .of_submodule = true};
    for (const GitType type : {GitType::kCommit, GitType::kTree, GitType::kBlob, GitType::kTag})
      if (id.size() == id_digits && name == git_type_name(type))
        objects_[id] = {file.digest, static_cast<uint32_t>(file.size), type};
  }
}

const GitObjects::Object* GitObjects::find(const std::string& id) const {
  const auto it = objects_.find(id);
  return it == objects_.end() ? nullptr : &it->second;
}

std::string GitObjects::any_commit() const {
  for (const auto& [id, object] : objects_)
    if (object.type == GitType::kCommit && !object.of_submodule) return id;
  return "";
}

Result<const GitObjects::Object*> GitObjects::add(GitType type, std::string_view content) {
  if ((added_bytes_ += content.size()) > job_.limits.bounds.bytes)
    return Error(Reason::kRequestEntityTooLarge,
                 "the commit has more than " + std::to_string(job_.limits.bounds.bytes) + " bytes");
  Hash hash(id_digits_ == 40 ? EVP_sha1() : EVP_sha256());
  hash.add(git_type_name(type)).add(" " + std::to_string(content.size()) + '\0').add(content);
  const tree::Digest digest = TRY(job_.store.put(content));
  const Object& object =
      objects_.try_emplace(hex_encode(hash.finish()), Object{digest, static_cast<uint32_t>(content.size()), type})
          .first->second;
  if (object.digest != digest) return Error(Reason::kInvalid, "two objects of the repository have the same id");
  return &object;
}

Result<const GitObjects::Object*> GitObjects::use(const std::string& id, GitType type) {
  const auto it = objects_.find(id);
  if (it == objects_.end() || it->second.type != type || !job_.store.has(it->second.digest))
    return Error(Reason::kGone, std::string("the server did not send the ") + git_type_name(type) + " " + one_line(id));
  it->second.used = true;
  return &it->second;
}

Result<std::string> GitObjects::read(const std::string& id, GitType type) {
  TRY(job_.may_go_on());
  return job_.store.get(TRY(use(id, type))->digest);
}

Result<std::vector<GitObjects::Gitlink>> GitObjects::add_files(tree::Builder& builder, const std::string& directory,
                                                               const std::string& tree_id) {
  std::vector<Gitlink> links;
  std::string gitmodules;
  for (std::vector<std::pair<std::string, std::string>> waiting{{directory, tree_id}}; !waiting.empty();) {
    const auto folder = std::move(waiting.back());
    waiting.pop_back();
    const std::string entries = TRY(read(folder.second, GitType::kTree));
    for (std::string_view rest = entries; !rest.empty(); rest.remove_prefix(id_bytes())) {
      const std::string_view mode = take_until(rest, ' '), name = take_until(rest, '\0');
      if (rest.size() < id_bytes() || name.find('/') != name.npos)
        return Error(Reason::kInvalid, "the tree " + folder.second + " is malformed");
      const std::string path = folder.first + std::string(name), id = hex_encode(rest.substr(0, id_bytes()));
      if (mode.starts_with("100")) {
        const Object* blob = TRY(use(id, GitType::kBlob));
        TRY(builder.add(tree::File{path, blob->digest, blob->size}));
        if (folder.first == directory && name == ".gitmodules") gitmodules = id;
      } else if (mode == "120000") {
        const std::string target = TRY(read(id, GitType::kBlob));
        TRY(builder.link(path, target));
        symlinks_.emplace(clean_path(folder.first + target) + "/", path);
      } else {  // a folder, or a submodule
        TRY(builder.count(path));
        if (mode.ends_with("40000")) waiting.emplace_back(path + "/", id);
        else if (mode == "160000") links.push_back({directory, path.substr(directory.size()), id});
      }
    }
  }
  for (Gitlink& link : links) link.gitmodules = gitmodules;
  return links;
}

// Also in place of each symbolic link that leads into the submodule, which would otherwise be dropped.
Status GitObjects::add_placeholders(tree::Builder& builder, const Gitlink& link, const std::string& failure) {
  for (std::vector<std::string> waiting{link.repository + link.path}; !waiting.empty();) {
    const std::string directory = waiting.back() + "/";
    waiting.pop_back();
    TRY(builder.add(directory + tree::kPlaceholderName, tree::placeholder_text(link.commit, failure)));
    for (auto it = symlinks_.lower_bound(directory); it != symlinks_.end() && it->first.starts_with(directory);
         it = symlinks_.erase(it))
      waiting.push_back(it->second);
  }
  return {};
}

Result<tree::Tree> GitObjects::files_of(const std::string& tree_id, const FetchSubmodule& fetch_submodule) {
  tree::Builder builder(&job_.store, job_.limits.bounds);
  symlinks_.clear();
  std::vector<Gitlink> links = TRY(add_files(builder, "", tree_id));
  for (size_t i = 0; fetch_submodule && i < links.size(); ++i) {
    const Gitlink link = links[i];
    const Submodule submodule = TRY(fetch_submodule(link));
    if (!submodule.failure.empty()) TRY(add_placeholders(builder, link, submodule.failure));
    if (!submodule.is_fetched) continue;
    const std::string commit = TRY(read(link.commit, GitType::kCommit));
    objects_[link.commit].of_submodule = true;
    const auto nested = TRY(add_files(builder, link.repository + link.path + "/", git_header(commit, "tree")));
    links.insert(links.end(), nested.begin(), nested.end());
  }
  return builder.finish();
}

tree::Tree GitObjects::take_used() {
  std::vector<tree::File> files;
  files.reserve(objects_.size());
  for (auto it = objects_.begin(); it != objects_.end(); it = objects_.erase(it))
    if (Object& object = it->second; object.used)
      files.push_back({it->first + "." + (object.of_submodule ? kSubmoduleCommit : git_type_name(object.type)),
                       std::move(object.digest), object.size});
  return job_.store.tree(std::move(files));
}

}  // namespace skerry::source
