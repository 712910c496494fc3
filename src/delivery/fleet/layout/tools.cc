#include "delivery/fleet/layout/tools.h"

#include "delivery/gitops/sources/hub_link.h"
#include "delivery/gitops/sources/remote_cache.h"
#include "delivery/gitops/sources/remote_origin.h"

namespace skerry::fleet {

Result<render::Rendered> LayoutTools::render(const tree::Tree& files, const render::Recipe& recipe,
                                             render::Cluster cluster, UsedRemotes& used) const {
  cluster.keep_encrypted = true;
  cluster.seed = "what is made with this never leaves the hub";
  if (fetch_)
    cluster.fetch = [&](const render::Remote& remote) -> Result<tree::Tree> {
      const source::Origin origin = TRY(gitops::origin_of_remote(remote));
      Result<tree::Tree> fetched = fetch_(remote);
      used.has_failed = used.has_failed || !fetched;
      used.has_range = used.has_range || !gitops::names_one_revision(origin);
      if (fetched) used.trees[gitops::origin_key(origin)] = *fetched;
      return fetched;
    };
  if (renderer_ == nullptr) return render::render(files, recipe, cluster);
  return (session_ ? *session_ : *renderer_).render(files, recipe, cluster);
}

void LayoutTools::rest() const {
  if (session_) session_->stop();
}

}  // namespace skerry::fleet
