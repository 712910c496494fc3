#include "delivery/fleet/protocol/remotes.h"

namespace skerry::fleet {
namespace {

constexpr char kPinsEntry[] = "remote.pins", kPinsFile[] = "pins.json";

std::string remote_entry_name(const tree::Tree& files) { return "remote." + files.digest().substr(0, 32); }

}  // namespace

Json describe_snapshot(const source::Snapshot& snapshot) {
  Json description = {{"revision", snapshot.revision}};
  if (!snapshot.message.empty()) description["message"] = snapshot.message;
  if (!snapshot.signer.empty()) description["signer"] = snapshot.signer;
  if (!snapshot.author.empty()) description["author"] = snapshot.author;
  if (snapshot.time) description["time"] = format_rfc3339(*snapshot.time);
  return description;
}

source::Snapshot described_snapshot(const Json& description, tree::Tree files) {
  return {.tree = std::move(files),
          .revision = json::str(description, "revision"),
          .message = json::str(description, "message"),
          .signer = json::str(description, "signer"),
          .author = json::str(description, "author"),
          .time = parse_rfc3339(json::str(description, "time"))};
}

std::map<std::string, tree::Tree> BundleRemotes::to_entries() const {
  std::map<std::string, tree::Tree> entries;
  Json list;
  for (const gitops::Pin& pin : pins) {
    Json& item = list["pins"].emplace_back(pin.files ? describe_snapshot(*pin.files) : Json::object());
    item["source"] = pin.source;
    item["origin"] = pin.origin;
    if (!pin.files) continue;
    const std::string name = remote_entry_name(pin.files->tree);
    item["tree"] = name;
    if (!pin.files->tree.empty()) entries[name] = pin.files->tree;
  }
  if (!requirements.is_null()) list["requirements"] = requirements;
  if (!list.is_null()) entries[kPinsEntry] = tree::Tree::of({{kPinsFile, json::dump(list)}});
  return entries;
}

Result<BundleRemotes> BundleRemotes::from_entries(const tree::Tree& entries) {
  if (entries.empty()) return BundleRemotes();
  const std::string text = TRY(entries.subtree(kPinsEntry).read(kPinsFile));
  const Json list = TRY(json::parse_json(text));
  BundleRemotes remotes{.requirements = json::find(list, "requirements")};
  std::map<std::string, tree::Tree> trees;
  for (const Json& item : json::list_of(list, "pins")) {
    gitops::Pin& pin = remotes.pins.emplace_back(gitops::Pin{json::str(item, "source"), json::str(item, "origin")});
    const std::string name = json::str(item, "tree");
    if (name.empty()) continue;
    if (!trees.contains(name)) trees[name] = entries.subtree(name);
    if (remote_entry_name(trees[name]) != name)
      return Error(Reason::kInvalid, "the bundle lacks files of the Source " + pin.source);
    pin.files = described_snapshot(item, trees[name]);
  }
  return remotes;
}

}  // namespace skerry::fleet
