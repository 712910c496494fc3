#include "delivery/rollouts/templates.h"

#include <set>

#include "delivery/rollouts/metric.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/json/jsonpath.h"

namespace skerry::rollouts {
namespace {

constexpr size_t kMostTemplates = 20, kMostArgumentBytes = 256 << 10;

Status put_arguments(Json& value, const Arguments& arguments, size_t& bytes) {
  if (value.is_structured())
    for (Json& member : value) TRY(put_arguments(member, arguments, bytes));
  if (!value.is_string()) return {};
  std::string made;
  std::string_view rest = value.get_ref<const std::string&>();
  for (size_t open, close; (open = rest.find("{{")) != rest.npos && (close = rest.find("}}", open)) != rest.npos;
       rest.remove_prefix(close + 2)) {
    open = rest.rfind("{{", close);  // up{{{args.labels}}}
    const std::string name(trim(rest.substr(open + 2, close - open - 2)));
    if (!name.starts_with("args.")) {
      made += rest.substr(0, close + 2);
      continue;
    }
    const auto found = arguments.find(name.substr(5));
    if (found == arguments.end()) return invalid("failed to resolve {{" + name + "}}");
    if ((bytes += found->second.size()) > kMostArgumentBytes) return invalid("the arguments add more than 256 KiB");
    made.append(rest.substr(0, open)).append(found->second);
  }
  value = made.append(rest);
  return {};
}

// "metadata.labels['app.kubernetes.io/name']", "spec.template.spec.containers[0].image"
Result<std::string> field_of(const Json& rollout, const std::string& path) {
  const size_t key = path.ends_with("']") ? path.find("['") : path.npos;
  const auto parsed = json::JsonPath::parse("{." + path.substr(0, key) + "}");
  const Json found = parsed ? parsed->first(rollout, 1000).value_or(Json()) : Json();
  const Json& value = key == path.npos ? found : json::find(found, path.substr(key + 2, path.size() - key - 4));
  if (value.is_null() || value.is_structured()) return invalid("the Rollout has no value at " + in_quotes(path));
  return json::jsonpath_text(value);
}

Result<std::string> argument_value(const Json& rollout, const Json& argument, const std::string& latest_hash) {
  const Json& from = json::find(argument, "valueFrom");
  if (from.is_null()) return json::str(argument, "value");
  if (from.contains("fieldRef")) return field_of(rollout, json::str(from, {"fieldRef", "fieldPath"}));
  const std::string which = json::str(from, "podTemplateHashValue");
  if (which != "Latest" && which != "Stable")
    return invalid("valueFrom needs fieldRef, or podTemplateHashValue Latest or Stable");
  return which == "Latest" ? latest_hash : json::str(rollout, {"status", "stableRS"});
}

// A tenant writes a Rollout's status without leaving a mark. A plain word, such as a hash, cannot rewrite a URL or
// query.
bool may_be_injected(const Json& argument, const std::string& value) {
  const Json& from = json::find(argument, "valueFrom");
  const bool from_status =
      from.contains("podTemplateHashValue") || json::str(from, {"fieldRef", "fieldPath"}).starts_with("status");
  return from_status && !value.empty() && !is_dns_label(to_lower(value));
}

struct Merged {
  Json spec = Json::object(), arguments = Json::object();  // the latter by name
  std::set<std::string> templates;
  bool by_tenant = false;

  void add_lists(const Json& from) {
    for (const char* list : {"metrics", "dryRun", "measurementRetention"})
      for (const Json& item : json::list_of(from, list)) spec[list].push_back(item);
  }
  Status add_templates(const Json& from, const FindTemplate& find) {
    for (const Json& reference : json::list_of(from, "templates")) {
      const std::string name = json::str(reference, "templateName");
      const bool of_cluster = json::boolean(reference, "clusterScope");
      if (!templates.insert(of_cluster ? "/" + name : name).second) continue;
      if (templates.size() > kMostTemplates) return invalid("an analysis has more than 20 templates");
      const Json whole = TRY(find(name, of_cluster));
      const Json& found = json::find(whole, "spec");
      by_tenant |= client::is_written_by_tenant(whole);
      add_lists(found);
      for (const Json& argument : json::list_of(found, "args")) {
        Json& known = arguments[json::str(argument, "name")];
        if (known.size() <= 1) known = argument;
        else if (argument.size() > 1 && known != argument)
          return invalid("two templates give different values to args." + json::str(argument, "name"));
      }
      if (json::dump(spec).size() + json::dump(arguments).size() > kMostArgumentBytes)
        return invalid("the templates of an analysis have more than 256 KiB");
      TRY(add_templates(found, find));
    }
    return {};
  }
};

}  // namespace

Result<Json> make_run(const Json& rollout, const Json& analysis, bool must_end, const std::string& latest_hash,
                      const FindTemplate& find) {
  TRY(only_fields(analysis, "analysis", "templates args dryRun measurementRetention analysisRunMetadata startingStep"));
  Merged all;
  all.add_lists(analysis);
  TRY(all.add_templates(analysis, find));
  size_t bytes = 0;
  for (const Json& given : json::list_of(analysis, "args")) {
    const auto argument = all.arguments.find(json::str(given, "name"));
    if (argument == all.arguments.end()) continue;
    const std::string value = TRY(argument_value(rollout, given, latest_hash));
    if ((bytes += value.size()) > kMostArgumentBytes) return invalid("the arguments have more than 256 KiB");
    all.by_tenant |= may_be_injected(given, value);
    argument->erase("valueFrom");
    (*argument)["value"] = value;
  }
  Arguments values;  // those from Secrets stay empty here, and out of the run
  for (const Json& argument : all.arguments) {
    if (argument.size() <= 1) return invalid("args." + json::str(argument, "name") + " was not resolved");
    values[json::str(argument, "name")] = json::str(argument, "value");
    all.spec["args"].push_back(argument);
  }
  for (const Metric& metric : TRY(metrics_of(all.spec, values)))
    if (must_end && metric.count == 0 && metric.successes_in_a_row == 0)
      return invalid("metric " + in_quotes(metric.name) + " runs indefinitely: set count together with interval");
  Json run;
  run["spec"] = std::move(all.spec);
  for (const char* field : {"labels", "annotations"})
    run["metadata"][field] = json::object_or_empty(json::find(analysis, {"analysisRunMetadata", field}));
  // The controller writes the run, so admission does not see whose it is.
  if (all.by_tenant || client::is_written_by_tenant(rollout))
    run["metadata"]["annotations"][client::kWrittenByTenant] = "true";
  return run;
}

Result<Json> with_arguments(Json value, const Arguments& arguments) {
  size_t bytes = 0;
  TRY(put_arguments(value, arguments, bytes));
  return value;
}

}  // namespace skerry::rollouts
