#include "delivery/gitops/sources/source_shelf.h"

#include <algorithm>

namespace skerry::gitops {

namespace {

std::string root_of_source(const std::string& key) { return "sources/" + key; }
std::string root_of_git_objects(const std::string& key) { return root_of_source(key) + "/git"; }

}  // namespace

Result<SourceShelf::Note> SourceShelf::note(const std::string& key) const {
  const auto root = store_.root(root_of_source(key));
  if (!root && !root.error().is(Reason::kNotFound)) return root.error();
  const auto note = json::parse_json(root ? root->note : "");
  if (!note) return Error(Reason::kNotFound, "the Source " + key + " has no files yet");
  return Note{json::str(*note, "owner"), json::str(*note, "origin"), json::str(*note, "etag"),
              json::find(*note, "told")};
}

Result<source::Snapshot> SourceShelf::load(const Note& note) const {
  const tree::Tree files = TRY(store_.load(json::str(note.told, "digest")));
  return source::Snapshot{.tree = files,
                          .revision = json::str(note.told, "revision"),
                          .message = json::str(note.told, "message"),
                          .signer = json::str(note.told, "signer"),
                          .author = json::str(note.told, "author"),
                          .time = parse_rfc3339(json::str(note.told, "time"))};
}

bool SourceShelf::is_whole(const Note& note) const {
  const auto snapshot = load(note);
  return snapshot &&
         std::ranges::all_of(snapshot->tree.files(), [&](const tree::File& file) { return store_.has(file.digest); });
}

tree::Tree SourceShelf::git_objects(const std::string& key) const {
  const auto root = store_.root(root_of_git_objects(key));
  return root ? store_.load(root->digest).value_or(tree::Tree()) : tree::Tree();
}

Result<bool> SourceShelf::put(const std::string& key, const source::Snapshot& snapshot, const Note& next,
                              const tree::Tree& git_objects) {
  const Note before = note(key).value_or(Note());
  const bool changed = json::str(before.told, "digest") != snapshot.tree.digest() ||
                       json::str(before.told, "revision") != snapshot.revision || before.owner != next.owner;
  uint64_t bytes = 0;
  for (const tree::File& file : snapshot.tree.files()) bytes += file.size;
  Json written;
  written["owner"] = next.owner;
  written["origin"] = next.origin;
  written["etag"] = next.etag;
  Json& told = written["told"];
  told["revision"] = snapshot.revision;
  told["digest"] = snapshot.tree.digest();
  told["files"] = snapshot.tree.files().size();
  told["bytes"] = bytes;
  told["lastUpdateTime"] = changed ? format_rfc3339(clock_.now()) : json::str(before.told, "lastUpdateTime");
  if (!snapshot.message.empty()) told["message"] = snapshot.message;
  if (!snapshot.signer.empty()) told["signer"] = snapshot.signer;
  if (!snapshot.author.empty()) told["author"] = snapshot.author;
  if (snapshot.time) told["time"] = format_rfc3339(*snapshot.time);
  TRY(git_objects.empty() ? store_.remove_root(root_of_git_objects(key))
                          : store_.set_root(root_of_git_objects(key), git_objects));
  TRY(store_.set_root(root_of_source(key), snapshot.tree, json::dump(written)));
  return changed;
}

Status SourceShelf::remove(const std::string& key) {
  TRY(store_.remove_root(root_of_git_objects(key)));
  return store_.remove_root(root_of_source(key));
}

std::vector<std::string> SourceShelf::keys() const {
  const std::string prefix = root_of_source("");
  std::vector<std::string> keys = store_.roots(prefix).value_or(std::vector<std::string>());
  for (std::string& key : keys) {
    key.erase(0, prefix.size());
    key = key.substr(0, key.find('/', key.find('/') + 1));
  }
  return keys;
}

}  // namespace skerry::gitops
