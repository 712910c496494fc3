#include "delivery/source/git_remote.h"

#include <algorithm>

#include "delivery/source/git_objects.h"
#include "lib/base/strings.h"

namespace skerry::source {

namespace {

constexpr char kSha256Format[] = "object-format=sha256";

bool strip_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

}  // namespace

std::string GitRef::revision() const {
  std::string_view shown = name;
  if (!strip_prefix(shown, "refs/heads/")) strip_prefix(shown, "refs/tags/");
  return one_line(shown) + (name.empty() ? "" : "@") + (commit.size() == 40 ? "sha1:" : "sha256:") + commit;
}

class GitRemote::Choice {
 public:
  void offer(std::string_view id, std::string_view name) {
    if (!is_git_id(id)) return;
    if (name == chosen.name + "^{}") chosen.commit = id;
    else if (is_better(name)) chosen = {std::string(name), std::string(id), std::string(id)};
  }

  std::vector<std::string> names;  // the first counts most; with `highest`, their prefix
  std::optional<HighestVersion> highest;
  GitRef chosen;
  std::string head;  // the branch that HEAD names

 private:
  bool is_better(std::string_view name) {
    if (highest) return strip_prefix(name, names[0]) && highest->offer(name);
    return std::find(names.begin(), names.end(), name) < std::find(names.begin(), names.end(), chosen.name);
  }
};

void GitRemote::note_capability(std::string_view capability) {
  for (const char* used :
       {"multi_ack_detailed", "side-band-64k", "thin-pack", "ofs-delta", "no-progress", "shallow", kSha256Format})
    if (capability == used) offered_.insert(used);
  if (capability.starts_with("fetch=") && capability.find("shallow") != capability.npos) offered_.insert("shallow");
}

Status GitRemote::greet(Choice& choice) {
  bool in_preamble = false;
  const auto on_packet = [&](std::string_view line) {
    line = trim(line);
    in_preamble = line.starts_with("# service=");
    version_2_ |= line == "version 2";
    if (version_2_) {
      note_capability(line);
      return Status();
    }
    const std::string_view id = take_until(line, ' ');
    choice.offer(id, take_until(line, '\0'));
    for (std::string_view capability : split(line, ' ')) {
      note_capability(capability);
      if (strip_prefix(capability, "symref=HEAD:")) choice.head = capability;
    }
    return Status();
  };
  GitAnswer answer(on_packet, [&] { return !std::exchange(in_preamble, false); });
  return link_.ask("", answer);
}

std::string GitRemote::command(const std::string& name) const {
  return git_packet("command=" + name) + (offered_.contains(kSha256Format) ? git_packet(kSha256Format) : "") +
         kDelimiterPacket;
}

Status GitRemote::list(Choice& choice) {
  std::string request = command("ls-refs") + git_packet("peel") + git_packet("symrefs");
  for (const std::string& name : choice.names) request += git_packet("ref-prefix " + name);
  const auto on_packet = [&](std::string_view line) {
    line = trim(line);
    const std::string_view id = take_until(line, ' '), name = take_until(line, ' ');
    choice.offer(id, name);
    for (std::string_view attribute : split(line, ' ')) {
      if (strip_prefix(attribute, "peeled:")) choice.offer(attribute, std::string(name) + "^{}");
      else if (name == "HEAD" && strip_prefix(attribute, "symref-target:")) choice.head = attribute;
    }
    return Status();
  };
  GitAnswer answer(on_packet, [] { return true; });
  return link_.ask(request + kFlushPacket, answer);
}

Result<GitRef> GitRemote::find(const Origin& origin) {
  Choice choice;
  if (!origin.pin.empty()) {
    if (!is_git_id(origin.pin)) return Error(Reason::kBadRequest, in_quotes(origin.pin) + " is not a full commit hash");
    TRY(greet(choice));
    return GitRef{"", origin.pin, origin.pin};
  }
  const std::string ref = origin.ref.empty() ? "HEAD" : origin.ref;
  if (!tree::is_path(ref))
    return Error(Reason::kBadRequest, in_quotes(one_line(ref)) + " is not a valid branch or tag name");
  if (origin.ref.empty() && !origin.semver.empty()) choice.highest = TRY(HighestVersion::in(origin.semver));
  if (choice.highest) choice.names = {"refs/tags/"};
  else if (ref == "HEAD" || ref.starts_with("refs/")) choice.names = {ref};
  else choice.names = {"refs/heads/" + ref, "refs/tags/" + ref};
  TRY(greet(choice));
  if (version_2_) TRY(list(choice));
  if (choice.chosen.id.empty())
    return Error(Reason::kNotFound, "the repository has no " + (choice.highest ? "tag in the range " + origin.semver
                                                                               : join(choice.names, " and no ")));
  if (choice.chosen.name == "HEAD" && choice.head.starts_with("refs/heads/")) choice.chosen.name = choice.head;
  return choice.chosen;
}

Status GitRemote::fetch(const std::string& want, const std::string& have, const Sink& pack) {
  if (!offered_.contains("shallow") || !(version_2_ || offered_.contains("side-band-64k")))
    return Error(Reason::kInvalid, "the Git server does not support shallow fetches");
  std::string request;
  if (version_2_) {
    request = command("fetch");
    for (const char* option : {"thin-pack", "ofs-delta", "no-progress"}) request += git_packet(option);
  }
  request += git_packet("want " + want + (version_2_ ? "" : " " + join({offered_.begin(), offered_.end()}, " ")));
  if (!have.empty()) request += git_packet("shallow " + have);
  request += git_packet("deepen 1") + (version_2_ ? "" : kFlushPacket);
  if (!have.empty()) request += git_packet("have " + have);
  request += git_packet("done") + (version_2_ ? kFlushPacket : "");

  // The first byte is the band. What comes before the pack is text, and tells nothing that we need.
  bool begun = false;
  const auto on_packet = [&](std::string_view packet) -> Status {
    if (packet[0] == 3) return Error(Reason::kServiceUnavailable, "the server says: " + one_line(packet.substr(1)));
    if (packet[0] != 1) return {};
    begun = true;
    return pack(packet.substr(1));
  };
  GitAnswer answer(on_packet, [&] { return begun; });
  return link_.ask(request, answer);
}

}  // namespace skerry::source
