#include "app/commands/hub_get.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include "app/commands/command_line.h"
#include "app/commands/hub_client.h"
#include "app/commands/usage.h"
#include "delivery/inventory/route.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "lib/json/json_text.h"
#include "lib/json/yaml.h"

namespace skerry::app {
namespace {

constexpr size_t kSitesInWarning = 20, kWidestAlignedCell = 160;

// Prints each page as it arrives.
class InventoryPrinter {
 public:
  InventoryPrinter(std::string format, const inventory::Kind& kind, bool headers)
      : format_(std::move(format)), kind_(kind), headers_(headers) {}

  bool is_document() const { return format_ == "json" || format_ == "yaml"; }
  size_t count() const { return count_; }

  void print(const Json& page) {
    std::string text;
    for (const Json& item : json::list_of(page, "items")) {
      const bool is_first = count_++ == 0;
      if (format_ == "json") text += (is_first ? "{\n    \"items\": [\n" : ",\n") + indent(json::dump_json(item), 8);
      else if (format_ == "yaml") text += (is_first ? "items:\n" : "") + json::dump_yaml(Json::array({item}));
      else if (format_ == "name") text += name_of(json::strings(item));
      else {
        if (is_first && headers_) add_row(json::find(page, "columns"));
        add_row(item);
      }
    }
    std::fputs(escape_for_terminal(text + table_.flush()).c_str(), stdout);
  }

  void finish(const Json& sites) const {
    std::string text;
    if (format_ == "yaml") text = (count_ == 0 ? "items: []\n" : "") + json::dump_yaml(Json{{"sites", sites}});
    if (format_ == "json")
      text = (count_ == 0 ? "{\n    \"items\": [],\n" : "\n    ],\n") +
             indent("\"sites\": " + json::dump_json(sites), 4) + "\n}\n";
    std::fputs(text.c_str(), stdout);
    std::fflush(stdout);
  }

 private:
  static std::string indent(const std::string& text, size_t width) {
    std::string out;
    for (const std::string_view line : split(trim(text), '\n'))
      out.append(out.empty() ? "" : "\n").append(width, ' ').append(line);
    return out;
  }

  // SITE/NAMESPACE/KIND/NAME
  std::string name_of(std::vector<std::string> cells) const {
    cells.resize(kind_.namespaced ? 3 : 2);
    cells.insert(cells.end() - 1, to_lower(kind_.name));
    return join(cells, "/") + "\n";
  }

  // A site's text must not add a column or a row, or widen the rows of all other sites without limit.
  void add_row(const Json& row) {
    std::string line;
    bool is_aligned = true;
    for (const Json& cell : row) {
      if (!line.empty()) line += is_aligned ? "\t" : "   ";
      const auto& text = cell.get_ref<const std::string&>();
      for (const char c : text) line += c >= '\t' && c <= '\f' ? ' ' : c;
      is_aligned = is_aligned && text.size() <= kWidestAlignedCell;
    }
    table_.write(line += '\n');
  }

  const std::string format_;
  const inventory::Kind& kind_;
  const bool headers_;
  output::TabWriter table_ = output::TabWriter::for_tables();
  size_t count_ = 0;
};

// Adds the lists of sites of a later page to those of the earlier pages.
void merge_coverage(Json& sites, const Json& page) {
  for (const auto& [list, names] : json::object_or_empty(json::find(page, "sites")).items()) {
    if (!names.is_array() || names.empty()) continue;
    std::set<std::string> all;
    for (const Json* source : {&names, &json::find(sites, list)})
      for (std::string& name : json::strings(*source)) all.insert(std::move(name));
    sites[list] = all;
  }
}

void warn_about_sites(std::vector<std::string> names, const char* what) {
  if (names.empty()) return;
  const size_t count = names.size();
  names.resize(std::min(count, kSitesInWarning));
  if (count > names.size()) names.emplace_back("... (-o json lists all)");
  std::fprintf(stderr, "Warning: %zu %s %s: %s\n", count, count == 1 ? "site" : "sites", what,
               join(names, ", ").c_str());
}

void warn_about_coverage(const Json& sites) {
  const auto names = [&](const char* list) { return json::strings(json::find(sites, list)); };
  const std::vector<std::string> unsupported = names("unsupported");
  std::vector<std::string> missing = names("notReported");
  std::erase_if(missing, [&](const std::string& name) { return std::ranges::binary_search(unsupported, name); });
  warn_about_sites(names("stale"), "answered from the last report, which may be out of date");
  warn_about_sites(missing, "left out, with no inventory reported to this hub");
  warn_about_sites(unsupported, "left out, with a version of Skerry that reports no inventory");
  warn_about_sites(names("truncated"), "with more objects than an inventory holds");
  warn_about_sites(names("rejected"), "whose last report the hub rejected (see its log)");
}

Status check_hub_get(const Options& options) {
  const Args& words = options.rest();
  if (words.empty() || words.size() > 2 || (words.size() == 2 && words[0].find('/') != std::string::npos))
    return wrong_arguments("hub get", words);
  TRY(inventory::find_kind(words[0].substr(0, words[0].find('/'))));
  return {};
}

Status execute_hub_get(const Options& options) {
  const std::string target = join(options.rest(), "/"), format = options.text("output");
  const size_t slash = target.find('/');
  const inventory::Kind& kind = *TRY(inventory::find_kind(target.substr(0, slash)));
  InventoryPrinter printer(format, kind, !options.flag("no-headers"));

  std::string path = std::string(inventory::kInventoryPath) + "?resource=" + kind.gvr.resource;
  const auto add = [&](const std::string& parameter, const std::string& value) {
    if (!value.empty()) path += "&" + parameter + "=" + url_encode(value);
  };
  if (slash != std::string::npos) add("name", target.substr(slash + 1));
  if (!options.flag("all-namespaces")) add("namespace", options.text("namespace"));
  if (!printer.is_document()) add("as", format == "wide" ? "wide" : "table");
  for (const char* flag : {"selector", "site", "image"}) add(flag, options.text(flag));
  add("siteSelector", options.text("site-selector"));
  add("labelSelector", options.text("object-selector"));
  add("fieldSelector", options.text("field-selector"));

  const auto hub = TRY(HubClient::connect(options));
  Json sites;
  std::string next;
  do {
    const Json page = TRY(hub->ask(path + "&continue=" + next));
    if (next.empty()) sites = json::find(page, "sites");
    else merge_coverage(sites, page);
    printer.print(page);
    next = json::str(page, "continue");
  } while (!next.empty());
  printer.finish(sites);
  if (json::integer(sites, "selected") == 0)
    std::fputs("No site matches. Run `skerry hub sites` to list them.\n", stderr);
  else if (printer.count() == 0 && !printer.is_document())
    std::fprintf(stderr, "No %s found.\n", kind.gvr.resource.c_str());
  if (const auto keys = json::strings(json::find(sites, "unknownLabels")); printer.count() == 0 && !keys.empty())
    std::fprintf(stderr, "No site has the label %s, so it was looked for on the objects.\n",
                 join(keys, " or ").c_str());
  if (json::boolean(sites, "restricted") && printer.count() == 0)
    std::fputs("Only the sites that your roles cover were searched.\n", stderr);
  warn_about_coverage(sites);
  return {};
}

}  // namespace

std::vector<Option> hub_get_options() {
  using enum OptionType;
  std::vector<Option> table = hub_client_options();
  for (Option& option : table)
    if (option.letter == 'o' || option.letter == 'l' || option.letter == 'n' || option.letter == 'A') option.letter = 0;
  table.insert(table.end(),
               {{"selector", 'l', kString, "", "Query",
                 "Label selector; a key that any site has selects sites, and other keys select objects", "SELECTOR"},
                {"site-selector", 0, kString, "", "Query", "Label selector for sites only", "SELECTOR"},
                {"object-selector", 0, kString, "", "Query", "Label selector for objects only", "SELECTOR"},
                {"field-selector", 0, kString, "", "Query",
                 "Selector on reported fields, such as status.phase!=Running", "SELECTOR"},
                {"image", 0, kString, "", "Query", "List only objects with this image: NAME, NAME:TAG or sha256:DIGEST",
                 "IMAGE"},
                {"site", 0, kString, "", "Query", "List only the objects of this site", "NAME"},
                {"namespace", 'n', kString, "", "Query",
                 "List only the objects in this namespace (default: all namespaces)", "NAME"},
                {"all-namespaces", 'A', kBool, "false", "Query",
                 "List the objects in all namespaces, even if --namespace is set"},
                {"no-headers", 0, kBool, "false", "Query", "Omit the header line of the table"},
                {"output", 'o', kString, "text", "Query", "Output format of the objects", "text|wide|json|yaml|name"}});
  return table;
}

int run_hub_get(const Args& args) {
  return run_hub_client_command({.name = "hub get",
                                 .table = hub_get_options(),
                                 .takes_words = true,
                                 .check = check_hub_get,
                                 .run = execute_hub_get},
                                args);
}

}  // namespace skerry::app
