#include "delivery/kustomize/loader.h"
#include "delivery/kustomize/allowance.h"
#include "delivery/kustomize/bad.h"

#include <vector>

#include "lib/base/strings.h"

namespace skerry::kustomize {
namespace {

bool below(const std::string& path, const std::string& root) {
  return path == root || root == "/" ||
         (path.starts_with(root) && path.size() > root.size() && path[root.size()] == '/');
}

}  // namespace

std::string join_path(const std::string& root, const std::string& path) {
  return path.starts_with("/") ? clean_path(path) : clean_path(root + "/" + path);
}

bool is_remote_file(std::string_view path) { return path.starts_with("http://") || path.starts_with("https://"); }

Result<Loader> Loader::at(FileSource& files, LoadLimits& limits, const std::string& path) {
  Loader out(files, limits, "/", nullptr);
  if (const auto remote = parse_remote_base(path)) {
    out = TRY(out.remote(*remote));
    out.parent_ = nullptr;
    return out;
  }
  std::string full = join_path(files.working_directory(), path);
  auto root = out.confirmed_folder(full, path);
  if (!root) return bad("must build at directory: " + root.error().message);
  out.root_ = *root;
  return out;
}

Result<std::string> Loader::confirmed_folder(const std::string& path, const std::string& shown) const {
  auto real = files_->resolve(path);
  if (!real) return bad("not a valid directory: evalsymlink failure on '" + shown + "' : " + real.error().message);
  if (!files_->is_directory(*real)) return bad("'" + shown + "': file is not directory");
  return *real;
}

Result<std::string> Loader::load(const std::string& path) const {
  if (is_remote_file(path)) return files_->fetch(path);
  std::string full = join_path(root_, path);
  auto real = files_->resolve(full);
  if (!real) return bad("evalsymlink failure on '" + full + "' : " + real.error().message);
  if (files_->is_directory(*real)) return bad("'" + full + "' must resolve to a file");
  if ((limits_->root_only || !repository_.empty()) && !below(*real, root_))
    return bad("security; file '" + full + "' is not in or below '" + root_ + "'");
  std::string content = TRY(files_->read(*real));
  TRY(Allowance::spend(content.size()));
  limits_->bytes += content.size();
  if (limits_->bytes > LoadLimits::kMaxBytes)
    return bad("the kustomization reads more than " + std::to_string(LoadLimits::kMaxBytes >> 20) + " MiB");
  return content;
}

Result<Loader> Loader::base(const std::string& path) const {
  if (path.empty()) return bad("new root cannot be empty");
  if (const auto base = parse_remote_base(path)) return remote(*base);
  if (path.starts_with("/")) return bad("new root '" + path + "' cannot be absolute");
  std::string full = join_path(root_, path);
  auto root = confirmed_folder(full, full);
  if (!root) return bad("must build at directory: " + root.error().message);
  return enter(*root, repository_);
}

Status Loader::check_out(const std::string& path) const {
  const auto base = parse_remote_base(path);
  if (!base) return bad("it is not the URL of a repository");
  TRY(files_->checkout(base->url, base->ref, base->submodules));
  return {};
}

Result<std::string> Loader::chart_directory(const std::string& path, const std::string& boundary) const {
  if (!files_->is_directory(path)) return std::string();
  std::string real = TRY(files_->resolve(path));
  if (!below(real, boundary)) return bad("security; chart '" + path + "' is not in or below '" + boundary + "'");
  return real;
}

Result<Loader> Loader::remote(const RemoteBase& base) const {
  const std::string checkout = TRY(files_->checkout(base.url, base.ref, base.submodules));
  const std::string repository = TRY(files_->resolve(checkout));
  auto root = confirmed_folder(join_path(repository, base.directory), base.directory);
  if (!root) return bad("must build at directory: " + root.error().message);
  return enter(*root, repository);
}

Result<Loader> Loader::enter(const std::string& root, const std::string& repository) const {
  if (!repository.empty() && !below(root, repository))
    return bad("security; bases in kustomizations found in cloned git repos must be within the repo, but base '" +
               root + "' is outside '" + repository + "'");
  for (const Loader* at = this; at != nullptr; at = at->parent_)
    if (below(at->root_, root))
      return bad("cycle detected: candidate root '" + root + "' contains visited root '" + at->root_ + "'");
  if (++limits_->folders > LoadLimits::kMaxFolders)
    return bad("the kustomization opens more than " + std::to_string(LoadLimits::kMaxFolders) + " folders");
  Loader out(*files_, *limits_, root, this);
  out.repository_ = repository;
  return out;
}

}  // namespace skerry::kustomize
