// LayoutTools: how a Layout renders, and how it gets the dependencies and bases that are not in the commit.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "delivery/render/isolated.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {

// What one rendering has fetched.
struct UsedRemotes {
  std::map<std::string, tree::Tree> trees{};  // by gitops::origin_key()
  bool has_range = false;                     // or a branch
  bool has_failed = false;
};

// For one thread at a time. A copy is for another thread.
class LayoutTools {
 public:
  // Without a renderer, for unit tests, it renders in this process. The renderer outlives it.
  LayoutTools(const render::Renderer* renderer = nullptr, render::FetchRemote fetch = {}, bool is_legacy = false)
      : is_legacy(is_legacy),
        renderer_(renderer),
        session_(renderer != nullptr ? renderer->session() : nullptr),
        fetch_(std::move(fetch)) {}
  LayoutTools(const LayoutTools& other) : LayoutTools(other.renderer_, other.fetch_, other.is_legacy) {}

  // Files of SOPS stay encrypted.
  Result<render::Rendered> render(const tree::Tree& files, const render::Recipe& recipe, render::Cluster cluster,
                                  UsedRemotes& used) const;
  // Ends the process that is kept between renderings.
  void rest() const;

  const bool is_legacy;  // The commit was rolled out by a version that sent no whole repositories.

 private:
  const render::Renderer* const renderer_;
  const std::unique_ptr<render::Renderer> session_;
  const render::FetchRemote fetch_;
};

}  // namespace skerry::fleet
