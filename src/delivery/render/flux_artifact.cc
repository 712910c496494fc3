#include "delivery/render/flux_artifact.h"

#include <fnmatch.h>

#include <algorithm>

#include "delivery/helm/chart.h"
#include "delivery/render/composition.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/missing.h"
#include "lib/tree/mount.h"
#include "lib/tree/tar.h"

namespace skerry::render {
namespace {

constexpr char kAlwaysIgnored[] = ".git/\n.gitignore\n.gitmodules\n.gitattributes";
constexpr char kIgnoredByDefault[] =
    "*.jpg\n*.jpeg\n*.gif\n*.png\n*.wmv\n*.flv\n*.tar.gz\n*.zip\n.github/\n.circleci/\n.travis.yml\n.gitlab-ci.yml\n"
    "appveyor.yml\n.drone.yml\ncloudbuild.yaml\ncodeship-services.yml\ncodeship-steps.yml\n.goreleaser.yml\n"
    ".sops.yaml\n.flux.yaml";
constexpr size_t kMostArtifactFiles = 100000;

// Whether a path matches a pattern, in which a segment ** stands for any number of segments.
bool segments_match(std::string_view pattern, std::string_view path) {
  const auto names = split(path, '/');
  std::vector<bool> reached(names.size() + 1);  // by the number of names that the pattern has taken so far
  reached[0] = true;
  for (std::string_view segment : split(pattern, '/')) {
    if (segment == "**") {
      std::fill(std::ranges::find(reached, true), reached.end(), true);
      continue;
    }
    const std::string glob(segment);
    for (size_t i = names.size(); i > 0; --i)
      reached[i] = reached[i - 1] && fnmatch(glob.c_str(), std::string(names[i - 1]).c_str(), 0) == 0;
    reached[0] = false;
  }
  return reached.back();
}

struct IgnoreRule {
  std::string directory, pattern;  // the pattern also matches what is below
  bool includes = false;
};

void add_ignore_rules(std::vector<IgnoreRule>& rules, const std::string& directory, std::string_view text) {
  for (std::string_view line : split(text, '\n')) {
    line = trim(line);
    if (line.empty() || line.starts_with('#')) continue;
    const bool includes = line.starts_with('!'), only_directories = line.ends_with('/');
    line.remove_prefix(includes);
    line.remove_suffix(only_directories);
    const bool anchored = line.find('/') != line.npos;
    line.remove_prefix(line.starts_with('/'));
    rules.push_back(
        {directory, (anchored ? "" : "**/") + std::string(line) + (only_directories ? "/*/**" : "/**"), includes});
  }
}

bool may_include_below(const IgnoreRule& rule, const std::string& directory) {
  const std::string start = rule.directory + rule.pattern.substr(0, rule.pattern.find_first_of("*?["));
  return rule.includes && (start.starts_with(directory + "/") || directory.starts_with(start));
}

Result<tree::Tree> without_ignored(const tree::Tree& files, const std::string& more) {
  std::vector<std::string> directories;
  for (const tree::File& file : files.files())
    if (("/" + file.path).ends_with("/.sourceignore")) directories.push_back(file.path.substr(0, file.path.rfind('.')));
  std::ranges::sort(directories);  // the deeper one wins
  std::vector<IgnoreRule> rules;
  add_ignore_rules(rules, "", kAlwaysIgnored);
  const size_t built_in = rules.size();
  for (const std::string& directory : directories)
    add_ignore_rules(rules, directory, TRY(files.read(directory + ".sourceignore")));
  add_ignore_rules(rules, "", more);
  if (rules.size() == built_in) add_ignore_rules(rules, "", kIgnoredByDefault);
  std::vector<tree::File> kept;
  for (const tree::File& file : files.files()) {
    const auto last = std::find_if(rules.rbegin(), rules.rend(), [&](const IgnoreRule& rule) {
      return file.path.starts_with(rule.directory) &&
             segments_match(rule.pattern, std::string_view(file.path).substr(rule.directory.size()));
    });
    const auto reaches_inside = [&](const IgnoreRule& rule) {
      return may_include_below(rule, path_from(file.path, ".."));
    };
    const bool may_be_needed = tree::is_placeholder(file.path) && std::any_of(rules.rbegin(), last, reaches_inside);
    if (last == rules.rend() || last->includes || may_be_needed) kept.push_back(file);
  }
  return tree::Tree(std::move(kept), files.contents());
}

// The files that a copy operation selects, under the paths that it gives them. For Extract, under their own.
Result<tree::Tree> copied_files(const tree::Tree& source, const Json& copy, const tree::Tree& so_far) {
  const std::string from = path_from("", json::str(copy, "from")), to = json::str(copy, "to");
  TRY(tree::require_matches(source, from));
  const size_t wildcard = from.find_first_of("*?[");
  const size_t slash = from.rfind('/', wildcard), skipped = slash == from.npos ? 0 : slash + 1;
  const bool onto_file = source.has(from) && !to.empty() && !to.ends_with('/') && !so_far.has_folder(to);
  const std::string pattern = wildcard != from.npos ? from : path_from(from, "**");
  const bool keeps_path = wildcard != from.npos && from.substr(skipped) != "**";
  const std::vector<std::string> excluded = json::strings(json::find(copy, "exclude"));
  std::vector<tree::File> files;
  for (const tree::File& file : source.files()) {
    if (!segments_match(pattern, file.path) || file.path.size() < skipped) continue;
    const std::string below = file.path.substr(skipped);
    const auto excludes = [&](const std::string& glob) {
      return segments_match(glob.find('/') == glob.npos ? "**/" + glob : glob, file.path) ||
             segments_match(glob, below);
    };
    if (std::ranges::any_of(excluded, excludes)) continue;
    const std::string path = onto_file ? path_from("", to) : path_from(to, keeps_path ? file.path : below);
    if (!tree::is_path(path)) return error_at("copy to " + to, "it leads out of the artifact");
    files.push_back({path, file.digest, file.size});
  }
  if (files.empty()) return error_at("copy from " + from, "no file matches");
  return tree::Tree(std::move(files), source.contents());
}

Result<tree::Tree> run_copy(const tree::Tree& source, const Json& copy, tree::Tree out) {
  const std::string strategy = json::str(copy, "strategy");
  const tree::Tree files = TRY(copied_files(source, copy, out));
  std::map<std::string, std::string> merged;
  for (const tree::File& file : files.files()) {
    if (strategy == "Merge" && out.has(file.path)) {
      Json values = TRY(helm::parse_values(TRY(out.read(file.path))));
      helm::merge_values(values, TRY(helm::parse_values(TRY(files.read(file.path)))));
      merged[file.path] = json::dump_yaml(values);
    } else if (strategy == "Extract" && (file.path.ends_with(".tgz") || file.path.ends_with(".tar.gz"))) {
      out = tree::mount(out, path_from("", json::str(copy, "to")), TRY(tree::from_tar(TRY(files.read(file.path)), {})));
    }
  }
  if (strategy == "Extract") return out;
  return tree::mount(tree::mount(out, "", files), "", tree::Tree::of(std::move(merged)));
}

}  // namespace

Result<tree::Tree> flux_artifact(const tree::Tree& files, const Json& options) {
  const Json& sources = json::list_of(options, "sources");
  std::vector<tree::Tree> trees;
  for (const Json& source : sources) {
    const tree::Tree mounted = files.subtree(json::str(source, "at"));
    std::vector<tree::File> own(mounted.files().begin(), mounted.files().end());
    for (const Json& other : sources)
      if (const std::string at = json::str(other, "at"); trees.empty() && !at.empty())
        std::erase_if(own, [&](const tree::File& file) { return file.path.starts_with(at + "/"); });
    trees.emplace_back(std::move(own), files.contents());
    if (json::boolean(source, "filter")) trees.back() = TRY(without_ignored(trees.back(), json::str(source, "ignore")));
  }
  if (trees.empty()) trees.push_back(files);
  if (json::list_of(options, "copy").empty()) return trees[0];
  tree::Tree out;
  for (const Json& copy : json::list_of(options, "copy")) {
    const auto index = static_cast<size_t>(json::integer(copy, "source"));
    if (index >= trees.size()) return error_at("copy", "there is no such source");
    out = TRY(run_copy(trees[index], copy, out));
    if (out.files().size() > kMostArtifactFiles) return error_at("copy", "the artifact has too many files");
  }
  return out;
}

}  // namespace skerry::render
