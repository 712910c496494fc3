#include <algorithm>
#include <array>

#include "delivery/helm/rendering.h"
#include "lib/base/semver.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/extent.h"
#include "lib/tree/tar.h"

namespace skerry::helm {
namespace {

constexpr size_t kMaxParts = 500, kMaxTokensOfAFile = 200'000, kLongestChartName = 250;
constexpr int kMaxChartDepth = 10;
constexpr tree::Bounds kPackedBounds{.files = 5000, .file_bytes = kMaxFileBytes, .bytes = 32 << 20};

tree::Tree top_of_chart(const tree::Tree& files) {
  if (files.empty() || files.has("Chart.yaml")) return files;
  return files.subtree(split(files.files()[0].path, '/')[0]);
}

bool is_chart_name(const std::string& name) {
  return !name.empty() && name.size() <= kLongestChartName && name.find('/') == std::string::npos;
}

std::string scalar_as_text(const Json& value) {
  return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : json::dump(value);
}

// Under the names that templates know: "appVersion" is AppVersion.
Json text_fields(const Json& from, std::string_view keys) {
  Json out;
  for (std::string_view key : split(keys, ' ')) {
    const std::string name = key == "apiVersion" ? "APIVersion"
                             : key == "url"      ? "URL"
                                                 : static_cast<char>(key[0] - 32) + std::string(key.substr(1));
    out[name] = scalar_as_text(json::find(from, key));
  }
  return out;
}

Json chart_fields(const Part& part, bool root) {
  const Json& from = part.metadata;
  Json out = text_fields(from, "apiVersion appVersion condition description home icon kubeVersion tags type version");
  out["Name"] = part.name;
  out["IsRoot"] = root;
  out["Deprecated"] = json::boolean(from, "deprecated");
  out["Annotations"] = json::object_or_empty(json::find(from, "annotations"));
  out["Keywords"] = json::list_of(from, "keywords");
  out["Sources"] = json::list_of(from, "sources");
  out["Maintainers"] = out["Dependencies"] = Json::array();
  for (const Json& one : json::list_of(from, "maintainers"))
    out["Maintainers"].push_back(text_fields(one, "name email url"));
  for (const Part* child : part.children) {
    if (child->dependency.is_null()) continue;
    Json& one = out["Dependencies"].emplace_back(text_fields(child->dependency, "alias condition repository version"));
    one["Name"] = child->name;
    one["Enabled"] = true;
    one["Tags"] = json::list_of(child->dependency, "tags");
    one["ImportValues"] = json::list_of(child->dependency, "import-values");
  }
  return out;
}

// A default that is null is none. But for a subchart it removes that one's default.
void drop_nulls(Json& values, std::span<const Part* const> children) {
  for (auto it = values.begin(); it != values.end();) {
    if (it->is_object() && std::ranges::count(children, it.key(), &Part::name) == 0) drop_nulls(*it, {});
    it = it->is_null() ? values.erase(it) : std::next(it);
  }
}

// True for UTF-16 and for lines that end with CR alone. Any other template stays byte for byte, as in Helm, because a
// chart may hash or encode what it prints.
bool needs_decoding(std::string_view text) {
  return text.substr(0, 4).find('\0') != text.npos || text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         (text.find('\n') == text.npos && text.find('\r') != text.npos);
}

// Among its templates, a packed subchart has nothing like a README or an editor's backup.
bool is_file_of_packed_subchart(std::string_view path) {
  const auto has_suffix = [&](const char* suffix) { return path.ends_with(suffix); };
  return path.starts_with("charts/") && (!path.contains("/templates/") ||
                                         std::ranges::any_of(std::array{".yaml", ".yml", ".tpl", ".txt"}, has_suffix));
}

class ChartLoader {
 public:
  ChartLoader(Chart::Loaded& out, const DependencyReader& read_dependency)
      : out_(out), read_dependency_(read_dependency) {}

  Result<void> run(const tree::Tree& all) {
    const tree::Tree files = TRY(without_ignored(top_of_chart(all)));
    const Json metadata = TRY(read_metadata(files));
    TRY(add_part({files, metadata}, nullptr, "", 0));
    // The deepest first, and backwards by name: so a parent's definitions replace those of its subcharts.
    std::ranges::sort(out_.templates, std::greater(), [](const TemplateFile& file) {
      return std::pair(std::ranges::count(file.program.name, '/'), std::string_view(file.program.name));
    });
    for (const auto& [part, program] : out_.templates) {
      out_.named[program.name].emplace_back(part, Template{program.name, &program, program.root.get()});
      for (const auto& [name, body] : program.templates) {
        auto& same = out_.named[name];
        same.emplace(body->is_blank() ? same.begin() : same.end(), part, Template{name, &program, body.get()});
      }
    }
    return {};
  }

 private:
  struct Found {
    tree::Tree files;
    Json metadata;
    bool listed = false;
  };

  Result<std::string> read(const tree::Tree& files, const std::string& path) {
    const tree::File* file = files.find(path);
    if (file == nullptr) return std::string();
    if (file->size > kMaxFileBytes) return chart_error(path + " is larger than 5 MiB");
    if (!heap_.spend(256 + path.size() + file->size)) return over_budget();
    std::string text = TRY(files.read(path));
    if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
    return text;
  }

  Result<Json> parse_map(const std::string& path, const std::string& text) {
    if (path.ends_with(".json") && !text.empty()) return json::parse_json_body(TRY(decode_user_text(text)));
    if (!heap_.work(50 + text.size() / 2)) return over_budget();
    Json values = TRY(parse_values(text));
    const json::Extent extent = json::extent_of(values);
    if (!heap_.spend(extent.bytes + 128 * extent.values)) return over_budget();
    return values;
  }

  Result<Json> read_map(const tree::Tree& files, const std::string& path) {
    const std::string text = TRY(read(files, path));
    auto value = parse_map(path, text);
    if (!value) return chart_error("cannot load " + path + ": " + value.error().message);
    if (value->is_null()) return Json::object();
    if (!value->is_object()) return chart_error("cannot load " + path + ": it is no map");
    if (!heap_.spend(64 * json::extent_of(*value).values)) return over_budget();
    return value;
  }

  Result<Json> read_metadata(const tree::Tree& files) {
    if (!files.has("Chart.yaml")) return chart_error("Chart.yaml file is missing");
    Json metadata = TRY(read_map(files, "Chart.yaml"));
    if (!is_chart_name(json::str(metadata, "name"))) return chart_error("chart.metadata.name is missing or invalid");
    const std::string version = scalar_as_text(metadata["version"]);
    if (version.size() > kLongestChartName || !SemanticVersion::parse(version))
      return chart_error("chart.metadata.version " + in_quotes(version) + " is invalid");
    metadata["version"] = version;
    if (files.has("requirements.yaml"))
      metadata["dependencies"] = TRY(read_map(files, "requirements.yaml"))["dependencies"];
    return metadata;
  }

  // A rule with a slash inside holds from the top, one without at any depth; "!" takes back what those before it said.
  // Helm applies no rules to a packed chart, whose subcharts have files that they were never meant for. A chart counts
  // as packed unless a rule has a subchart's path, or matches a file that packing would not have left.
  Result<tree::Tree> without_ignored(const tree::Tree& files) {
    const std::string bytes = TRY(read(files, ".helmignore"));
    const std::string rules = TRY(in_file(".helmignore", decode_user_bytes(bytes))) + "\ntemplates/.?*";
    std::vector<bool> ignored(files.files().size());
    bool is_packed = true;
    for (std::string_view rule : split_text(heap_, rules, "\n")) {
      rule = trim(rule);
      if (rule.empty() || rule[0] == '#') continue;
      const bool again = rule[0] == '!', folder = rule.ends_with('/');
      rule = rule.substr(again, rule.size() - again - folder);
      const std::string glob = (rule.find('/') == rule.npos ? "{,**/}" : "") +
                               std::string(rule.substr(rule.starts_with('/'))) + (folder ? "/**" : "{,/**}");
      const Regex regex = TRY(Regex::compile(glob_expression(glob)));
      for (size_t i = 0; i < ignored.size(); ++i) {
        const std::string& path = files.files()[i].path;
        if (!pay_for_search(heap_, regex, path.size())) return over_budget();
        // Many a packed chart has "*.tgz" among its rules, and yet has its subcharts.
        if (!regex.search(path) || (path.starts_with("charts/") && path.ends_with(".tgz"))) continue;
        ignored[i] = !again;
        is_packed = is_packed && (again || (!rule.contains('/') && is_file_of_packed_subchart(path)));
      }
    }
    if (is_packed) return files;
    std::vector<tree::File> kept;
    for (size_t i = 0; i < ignored.size(); ++i)
      if (!ignored[i]) kept.push_back(files.files()[i]);
    return tree::Tree(std::move(kept), files.contents());
  }

  Result<std::vector<Found>> subcharts(const tree::Tree& files) {
    std::vector<Found> out;
    for (const tree::File& file : files.below("charts")) {
      const auto steps = split(file.path, '/');
      const bool packed = steps.size() == 2 && file.path.ends_with(".tgz");
      if (steps[1][0] == '_' || steps[1][0] == '.' || !(packed || (steps.size() == 3 && steps[2] == "Chart.yaml")))
        continue;
      const std::string archive = packed ? TRY(read(files, file.path)) : "";
      auto below = packed ? tree::from_tar(archive, kPackedBounds) : files.subtree("charts/" + std::string(steps[1]));
      if (!below) return chart_error(file.path + ": " + below.error().message);
      for (const tree::File& inner : below->files()) heap_.spend(256 + inner.path.size() + (packed ? inner.size : 0));
      const tree::Tree top = top_of_chart(*below);
      auto metadata = read_metadata(top);
      if (!metadata) return chart_error(file.path + ": " + metadata.error().message);
      out.push_back({top, std::move(*metadata)});
    }
    return out;
  }

  Result<Found> fetch_dependency(const Json& entry, const Json& lock) {
    Dependency wanted{json::str(entry, "name"), json::str(entry, "repository"),
                      scalar_as_text(json::find(entry, "version"))};
    if (!read_dependency_ || wanted.repository.empty())
      return chart_error("found in Chart.yaml, but missing in charts/ directory: " + wanted.name);
    const auto range = VersionRange::parse(wanted.version.empty() ? "*" : wanted.version.substr(0, kLongestChartName));
    for (const Json& locked : json::list_of(lock, "dependencies")) {
      if (!heap_.work(100)) return over_budget();
      if (json::str(locked, "name") != wanted.name || json::str(locked, "repository") != wanted.repository) continue;
      const std::string text = json::str(locked, "version").substr(0, kLongestChartName);
      if (const auto version = SemanticVersion::parse(text); !version || !range || !range->holds(*version)) continue;
      wanted.version = text;
      break;
    }
    const auto files = read_dependency_(wanted);
    const auto kept = files ? without_ignored(*files) : files.error();
    auto metadata = kept ? read_metadata(*kept) : kept.error();
    if (!metadata) return chart_error("dependency " + wanted.name + ": " + metadata.error().message);
    return Found{*kept, std::move(*metadata)};
  }

  Result<void> add_children(Part& part, const tree::Tree& files, int depth) {
    std::vector<Found> all = TRY(subcharts(files));
    std::optional<Json> lock;
    for (const Json& dependency : json::list_of(part.metadata, "dependencies")) {
      if (!heap_.work(100 * all.size())) return over_budget();
      const std::string name = json::str(dependency, "name");
      const auto range = VersionRange::parse(json::str(dependency, "version").substr(0, kLongestChartName));
      const auto is_in_range = [&](const Found& one) {
        return range && range->holds(*SemanticVersion::parse(json::str(one.metadata, "version")));
      };
      Found* best = nullptr;
      for (Found& one : all)
        if (json::str(one.metadata, "name") == name && (best == nullptr || is_in_range(one))) best = &one;
      if (best == nullptr && depth > 0) continue;
      std::optional<Found> fetched;
      if (best == nullptr) {
        if (!lock) lock = TRY(read_map(files, files.has("Chart.lock") ? "Chart.lock" : "requirements.lock"));
        best = &fetched.emplace(TRY(fetch_dependency(dependency, *lock)));
      }
      best->listed = true;
      part.children.push_back(TRY(add_part(*best, dependency, part.path + "/charts/", depth + 1)));
      if (part.children.back()->name != name && (json::find(dependency, "version").is_null() || !is_in_range(*best)))
        out_.warnings.push_back(part.children.back()->path + ": Helm would ignore this alias, because the dependency " +
                                in_quotes(name) + " has no version that matches the subchart");
    }
    for (const Found& one : all)
      if (!one.listed) part.children.push_back(TRY(add_part(one, nullptr, part.path + "/charts/", depth + 1)));
    return {};
  }

  Result<void> add_file(Part& part, const tree::Tree& files, const std::string& path) {
    if (path.starts_with("charts/") || path == "Chart.yaml" || path == "Chart.lock" || path == "values.yaml" ||
        path == "values.schema.json")
      return {};
    std::string text = TRY(read(files, path));
    const std::string name = part.path + "/" + path;
    if (path.starts_with("templates/")) {
      if (json::str(part.metadata, "type") == "library" && !base_name(path).starts_with('_')) return {};
      if (needs_decoding(text)) text = TRY(in_file(name, decode_user_bytes(text)));
      Program program = TRY(parse_template(heap_, text, name));
      out_.templates.push_back({&part, std::move(program)});
    } else {
      part.files[path] = std::move(text);
    }
    return {};
  }

  Result<const Part*> add_part(const Found& found, const Json& dependency, const std::string& prefix, int depth) {
    if (out_.parts.size() >= kMaxParts || depth > kMaxChartDepth)
      return chart_error("the chart has too many subcharts");
    const json::Extent extent = json::extent_of(found.metadata);
    if (!heap_.spend(2 * extent.bytes + 512 * extent.values)) return over_budget();
    Part& part = out_.parts.emplace_back();
    part.metadata = found.metadata;
    part.dependency = dependency;
    part.name = json::str(dependency, "alias");
    if (part.name.empty()) part.name = json::str(found.metadata, "name");
    if (!is_chart_name(part.name)) return chart_error("the alias " + in_quotes(part.name) + " is invalid");
    part.path = prefix + part.name;
    part.values = TRY(read_map(found.files, "values.yaml"));
    part.schema = TRY(read_map(found.files, "values.schema.json"));
    for (const tree::File& file : found.files.files()) TRY(add_file(part, found.files, file.path));
    TRY(add_children(part, found.files, depth));
    part.fields = chart_fields(part, depth == 0);
    for (const auto& [key, value] : part.values.items())
      if (value.is_null()) part.null_defaults.push_back(key);
    drop_nulls(part.values, part.children);
    return &part;
  }

  Chart::Loaded& out_;
  const DependencyReader& read_dependency_;
  Heap heap_{kMaxSteps, kMaxBytes};
};

}  // namespace

Result<Program> parse_template(Heap& heap, std::string_view text, std::string_view name) {
  Program program = TRY(output::go_template::parse(text, name, {helm_function, kMaxFileBytes, kMaxTokensOfAFile}));
  if (!heap.spend(name.size() + text.size() + program.tokens * kBytesOfAToken)) return over_budget();
  return program;
}

Result<Chart> Chart::load(const tree::Tree& files, const DependencyReader& read_dependency) {
  auto loaded = std::make_shared<Loaded>();
  TRY(ChartLoader(*loaded, read_dependency).run(files));
  Chart chart;
  chart.loaded_ = std::move(loaded);
  return chart;
}

const Json& Chart::metadata() const { return loaded_->parts[0].metadata; }
const Json& Chart::defaults() const { return loaded_->parts[0].values; }

}  // namespace skerry::helm
