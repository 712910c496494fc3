#include "store/snapshots/plan.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "lib/base/strings.h"

namespace skerry::backup {
namespace {

constexpr std::string_view kFromMark = ".from", kSealedEnd = ".sealed";

bool is_automatic_kind(std::string_view kind) { return kind == "daily" || kind == "scheduled" || kind == "upgrade"; }

// What precedes the time and the revision. Empty for a file that a user has renamed.
std::string kind_of(const std::string& name) {
  const SnapshotFile parsed = snapshot_named(name);
  const std::string end = "-" + compact_time(parsed.taken) + "-r" + std::to_string(parsed.revision);
  return name.ends_with(end) ? name.substr(0, name.size() - end.size()) : "";
}

std::string saved_kind_of(const std::string& name) { return is_automatic(name) ? "" : kind_of(name); }

// The cluster's snapshots that were saved as `saved_kind`, or else its automatic ones. The newest is first.
SnapshotFiles series_of(const SnapshotFiles& files, const std::string& cluster, const std::string& saved_kind = "") {
  SnapshotFiles found;
  for (const SnapshotFile& f : files)
    if (is_automatic(f.name) == saved_kind.empty() && saved_kind_of(f.name) == saved_kind && f.cluster == cluster)
      found.insert(std::ranges::find_if(
                       found, [&](auto& o) { return std::tie(o.revision, o.name) < std::tie(f.revision, f.name); }),
                   f);
  return found;
}

// The time that may have passed only on a clock that has jumped ahead. `series` has the newest first.
WallTime::duration doubtful_time(const SnapshotFiles& series, WallTime now) {
  constexpr std::chrono::days kLongestTrustedGap{45};  // A monthly schedule has shorter ones.
  WallTime::duration sum{};
  for (const SnapshotFile& file : series) {
    if (file.name.starts_with("upgrade-")) continue;  // It outlives the snapshots that followed it.
    const WallTime::duration gap = std::exchange(now, file.taken) - file.taken;
    if (std::chrono::abs(gap) > kLongestTrustedGap) sum += gap;
  }
  return std::max(sum, {});
}

bool has_name(const SnapshotFiles& files, const std::string& name) {
  return std::ranges::any_of(files, [&](auto& f) { return f.name == name; });
}

}  // namespace

std::string compact_time(WallTime time) {
  std::string text = format_rfc3339(time);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text;
}

SnapshotFile snapshot_named(std::string name) {
  constexpr size_t kTimeLength = 16;
  SnapshotFile file;
  if (const size_t at = name.rfind("-r"); at != name.npos) {
    file.revision = parse_int(name.substr(at + 2)).value_or(0);
    std::tm time{};
    if (at >= kTimeLength && ::strptime(name.c_str() + at - kTimeLength, "%Y%m%dT%H%M%SZ", &time))
      file.taken = wall_time(time);
  }
  file.name = std::move(name);
  return file;
}

bool is_automatic(const std::string& name) { return is_automatic_kind(kind_of(name)); }

std::string kind_of_saved(const std::string& name) { return is_automatic_kind(name) ? name + "-saved" : name; }

std::string name_in_bucket(const SnapshotFile& file) {
  return file.cluster + "/" + file.name + std::string(kFromMark) + std::to_string(file.oldest) +
         std::string(kSealedEnd);
}

std::optional<SnapshotFile> snapshot_in_bucket(const std::string& name) {
  const size_t slash = name.find('/'), from = name.rfind(kFromMark);
  if (slash == name.npos || slash != name.rfind('/') || from == name.npos || from < slash) return std::nullopt;
  SnapshotFile file = snapshot_named(name.substr(slash + 1, from - slash - 1));
  file.cluster = name.substr(0, slash);
  file.oldest = std::strtoll(name.c_str() + from + kFromMark.size(), nullptr, 10);
  file.in_bucket = true;
  if (file.revision <= 0 || name_in_bucket(file) != name) return std::nullopt;
  return file;
}

SnapshotFiles up_to_revision(SnapshotFiles files, int64_t revision) {
  std::erase_if(files, [&](const SnapshotFile& file) { return file.revision > revision; });
  return files;
}

int64_t revision_of_last_taken(const SnapshotFiles& files, const std::string& cluster) {
  const SnapshotFile* last = nullptr;
  for (const SnapshotFile& file : files)
    if (file.cluster == cluster &&
        (last == nullptr || std::tie(file.taken, file.revision) > std::tie(last->taken, last->revision)))
      last = &file;
  return last != nullptr ? last->revision : 0;
}

SnapshotFiles superfluous(SnapshotFiles files, const std::string& cluster, Retention keep, WallTime now) {
  SnapshotFiles gone;
  size_t place = 0, upgrades = 0, regular = 0;
  const SnapshotFiles series = series_of(files, cluster, keep.saved_kind);
  now -= doubtful_time(series, now);
  for (const SnapshotFile& f : series) {
    // Each server takes one before its upgrade, and all share a bucket: these must not push out the days before.
    const bool has_room =
        f.name.starts_with("upgrade-") ? upgrades++ == 0 || place < keep.count : regular++ < keep.count;
    const bool too_old = place > 0 && keep.age.count() > 0 && f.taken < now - keep.age;
    if (!has_room || too_old) gone.push_back(f);
    ++place;
  }
  return gone;
}

SnapshotFiles unsent(const SnapshotFiles& here, SnapshotFiles there, const std::string& cluster, Retention keep,
                     WallTime now) {
  SnapshotFiles lacking = series_of(here, cluster);
  std::erase_if(there, [&](auto& f) { return f.cluster != cluster; });
  std::erase_if(lacking, [&](auto& f) { return has_name(there, f.name); });
  there.insert(there.end(), lacking.begin(), lacking.end());
  const SnapshotFiles gone = superfluous(std::move(there), cluster, keep, now);
  std::erase_if(lacking, [&](auto& f) { return has_name(gone, f.name); });
  return lacking;
}

std::optional<SnapshotFile> newest_of_series(const SnapshotFiles& files, const SnapshotFile& member) {
  const SnapshotFiles found = series_of(files, member.cluster, saved_kind_of(member.name));
  return found.empty() ? std::nullopt : std::optional(found.front());
}

const SnapshotFile* newest_of(const SnapshotFiles& files, const std::string& cluster) {
  const SnapshotFile* newest = nullptr;
  for (auto& f : files)
    if (f.cluster == cluster && (newest == nullptr || f.revision > newest->revision)) newest = &f;
  return newest;
}

bool is_due(const SnapshotFiles& files, const std::string& cluster, int64_t revision, WallTime now) {
  const SnapshotFile* newest = newest_of(files, cluster);
  if (newest == nullptr) return revision > 0;
  if (newest->revision >= revision) return false;
  // Over a reboot there is no other clock. One in the future was taken when the clock was wrong, or it is wrong now.
  return newest->taken <= now - std::chrono::hours(24) || now < newest->taken;
}

Result<SnapshotFile> choose_snapshot(const SnapshotFiles& files, const std::string& beginning, int64_t revision) {
  const bool any = beginning == "latest" || (beginning.empty() && revision != 0);
  SnapshotFiles found;
  std::vector<std::string> names;
  for (const SnapshotFile& f : files) {
    if (revision != 0 && (revision < f.oldest || revision > f.revision)) continue;
    if (f.name == beginning) return f;
    if ((!any && (beginning.empty() || !f.name.starts_with(beginning))) || has_name(found, f.name)) continue;
    found.push_back(f);
    names.push_back(f.name);
  }
  if (found.empty())
    return Error(Reason::kNotFound, "there is no snapshot" + (any ? "" : " " + beginning) +
                                        (revision != 0 ? " with revision " + std::to_string(revision) : "") +
                                        " (skerry snapshot list shows them)");
  if (!any && found.size() > 1)
    return Error(Reason::kConflict, "several snapshots begin with " + beginning + ": " + join(names, ", "));
  if (std::ranges::any_of(found, [&](auto& f) { return f.cluster != found[0].cluster; }))
    return Error(Reason::kConflict, "there are snapshots of several clusters: name one (skerry snapshot list)");
  return *newest_of(found, found[0].cluster);
}

}  // namespace skerry::backup
