// SourceShelf: what is kept of each Source in the tree store. Thread-safe.
//
// The root "sources/KEY" is its tree, with a note; "sources/KEY/git" are the objects on which git's next pack builds.
#pragma once

#include "delivery/source/source.h"
#include "lib/json/json.h"

namespace skerry::gitops {

class SourceShelf {
 public:
  struct Note {
    std::string owner{};   // the uid of the Source that fetched it; empty: it was supplied
    std::string origin{};  // a digest of what was asked for
    std::string etag{};
    Json told{};  // for the status: revision, digest and so on
  };
  SourceShelf(tree::Store& store, const Clock& clock) : store_(store), clock_(clock) {}

  // The key under which waits what was supplied while its Source is suspended.
  static std::string postponed(const std::string& key) { return key + "/next"; }
  // The key of what a site had fetched by itself when its hub first sent the files.
  static std::string before_hub(const std::string& key) { return key + "/own"; }

  Result<Note> note(const std::string& key) const;  // NotFound
  Result<source::Snapshot> load(const Note& note) const;
  bool is_whole(const Note& note) const;
  tree::Tree git_objects(const std::string& key) const;

  // `note.told` is made of the snapshot. True: the tree or its revision is another than before.
  Result<bool> put(const std::string& key, const source::Snapshot& snapshot, const Note& note,
                   const tree::Tree& git_objects = {});
  Status remove(const std::string& key);
  std::vector<std::string> keys() const;

 private:
  tree::Store& store_;
  const Clock& clock_;
};

}  // namespace skerry::gitops
