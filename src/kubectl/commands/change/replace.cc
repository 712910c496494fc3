// kubectl replace.
#include "kubectl/commands/change/commands.h"
#include "kubectl/commands/change/delete_flags.h"
#include "kubectl/commands/change/last_applied.h"
#include "kubectl/commands/change/raw.h"
#include "kubectl/commands/change/wait_gone.h"
#include "kubectl/commands/objects.h"
#include "kubectl/commands/select.h"
#include "kubectl/commands/write_flags.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {

namespace {

std::vector<Flag> flags_replace() {
  using enum FlagType;
  return std::vector<Flag>{
             dry_run_flag(),
             field_manager_flag("kubectl-replace"),
             {"raw", 0, kString, "",
              "Send the file in a PUT request to this API path, with the kubeconfig's credentials."},
             {"save-config", 0, kBool, "false", "Record the manifest as the last applied one, for later use of apply."},
             {"subresource", 0, kString, "", "Replace this subresource, such as status."},
             validate_flag(),
         } +
         file_flags("Read the new objects from this file, directory or URL.") + delete_flags("false") + print_flags();
}

// An annotation that exists is kept true; --save-config makes one.
Json prepared(Session& s, const Item& item) {
  if (s.flags.boolean("save-config") || has_last_applied(item.object)) return with_last_applied(item.object);
  return item.object;
}

Result<int> run_replace(Session& s) {
  const Flags& f = s.flags;
  if (!s.words().empty()) return usage_error("Unexpected args: [" + join(s.words(), " ") + "]");
  DryRun dry_run = TRY(dry_run_of(s));
  if (f.list("filename").empty() && f.text("kustomize").empty()) return plain_error("must specify one of -f and -k");
  bool force = f.boolean("force");
  if (f.number("grace-period") >= 0 && !force) return plain_error("--grace-period must have --force specified");
  if (f.duration("timeout").count() != 0 && !force) return plain_error("--timeout must have --force specified");
  if (force && dry_run != DryRun::kNone) return plain_error("--dry-run can not be used when --force is set");
  if (!f.text("raw").empty()) return send_raw(s, "PUT", true);
  auto printer = TRY(result_printer(s, dry_run));
  WriteOptions write = TRY(write_options_of(s));
  write.subresource = f.text("subresource");
  auto items = TRY(select_items(s));
  auto* objects = TRY(s.objects());
  if (force) {
    Json options = TRY(delete_options_of(s));
    // The new pod must not start while the old one may still run.
    if (f.number("grace-period") == 0) options["gracePeriodSeconds"] = 1;
    // Checked first, because nothing is created again once a deletion has failed.
    for (const Item& item : items) TRY(require_name(item.name));
    auto timeout = f.duration("timeout").count() ? f.duration("timeout") : std::chrono::minutes(5);
    // All are deleted before any is waited for, because a claim stays until the workload that uses it is gone.
    std::vector<std::pair<const Item*, std::string>> deleted;
    for (auto& item : items) {
      auto removed = objects->remove(item.mapping, item.ns, item.name, options);
      if (!removed && removed.error().code == 404) continue;
      if (!removed) return removed.error();
      s.out << item.mapping.singular_name() << " \"" << item.name << "\" deleted"
            << (item.mapping.namespaced ? " from " + item.ns + " namespace" : "") << '\n';
      deleted.emplace_back(&item, json::str(*removed, {"metadata", "uid"}));
    }
    for (const auto& [item, uid] : deleted) TRY(wait_until_gone(*objects, *item, uid, timeout));
  }
  for (auto& item : items) {
    if (item.name.empty()) {
      s.fail(plain_error("error when replacing \"" + item.source + "\": resource name may not be empty"));
      continue;
    }
    Json object = prepared(s, item);
    if (dry_run != DryRun::kClient) {
      // Whatever is there is replaced; some kinds (services) want to be told which version that is.
      if (!force && json::str(object, {"metadata", "resourceVersion"}).empty())
        if (auto now = objects->get(item.mapping, item.ns, item.name, write.subresource))
          object["metadata"]["resourceVersion"] = json::find(*now, {"metadata", "resourceVersion"});
      auto answer = force ? objects->create(item.mapping, item.ns, object, write)
                          : objects->replace(item.mapping, item.ns, item.name, object, write);
      if (!answer) {
        s.fail(with_source(answer.error(), "replacing", item.source));
        continue;
      }
      object = std::move(*answer);
    }
    TRY(printer->print(item, object, "replaced"));
  }
  return 0;
}

}  // namespace

constexpr Command kReplace{
    .use = "replace -f FILENAME",
    .brief = "Overwrite whole objects with manifests",
    .text =
        "Put the whole object of a file in the place of the one on the server. The file must be complete; `kubectl get "
        "... -o yaml` gives a start. With --force "
        "the object is deleted and created anew.",
    .examples =
        "  # What a file says\n  kubectl replace -f web.yaml\n\n"
        "  # Another image, by way of sed\n  kubectl get pod web -o yaml | sed 's/web:1/web:2/' | kubectl replace -f "
        "-\n\n"
        "  # Delete and create\n  kubectl replace --force -f web.yaml\n",
    .flags = flags_replace,
    .run = run_replace,
};

}  // namespace skerry::kubectl
