// The part of a bundle that is no application: the trees that the hub has fetched, and what they are for. Pure.
//
// Each tree is an entry of the index, named by its digest, so a site downloads it only when it changes. One more entry
// has the file that lists the pins. A hub sends them only to sites that say that they know them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "delivery/gitops/sources/hub_link.h"
#include "lib/json/json.h"

namespace skerry::fleet {

// The name of an application has no dot.
inline bool is_remote_entry(std::string_view name) { return name.starts_with("remote."); }

// For all these trees of one bundle, beside the limits of its applications.
inline constexpr tree::Bounds kRemoteBounds{.files = 100000, .bytes = 1 << 30};

// The Source of an application at its site. That of a whole repository has the name that --gitops gives it, because
// the repository's own Applications refer to it.
inline constexpr std::string_view kHubSourcePrefix = "hub-";
inline std::string hub_source_name(const std::string& application, bool is_repository) {
  return is_repository ? application : std::string(kHubSourcePrefix) + application;
}

struct BundleRemotes {
  // The files of the hub's own commit have no revision, so that a revert gives the same bundle as before.
  std::vector<gitops::Pin> pins{};
  Json requirements{};

  // By their names in the index; none if there is nothing to send.
  std::map<std::string, tree::Tree> to_entries() const;
  // `entries` has a directory for each.
  static Result<BundleRemotes> from_entries(const tree::Tree& entries);
};

// A snapshot without its files, and back.
Json describe_snapshot(const source::Snapshot& snapshot);
source::Snapshot described_snapshot(const Json& description, tree::Tree files);

}  // namespace skerry::fleet
