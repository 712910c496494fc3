// kubectl create -f, and the generators below it.
#include <unistd.h>

#include "kube/api/selector.h"
#include "kubectl/commands/change/commands.h"
#include "kubectl/commands/change/edit_loop.h"
#include "kubectl/commands/change/last_applied.h"
#include "kubectl/commands/change/raw.h"
#include "kubectl/commands/create/generator.h"
#include "kubectl/commands/objects.h"
#include "kubectl/commands/select.h"
#include "kubectl/commands/sources.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {

namespace {

std::vector<Flag> flags_create() {
  using enum FlagType;
  return std::vector<Flag>{
             {"edit", 0, kBool, "false", "Open each manifest in an editor first."},
             {"raw", 0, kString, "",
              "Send the file in a POST request to this API path, with the kubeconfig's credentials."},
             selector_flag(),
             {"windows-line-endings", 0, kBool, "false",
              "Accepted for compatibility: line endings of the file are those of this system."},
         } +
         file_flags("Read the objects to create from this file, directory or URL.") + generator_flags();
}

Result<int> run_raw(Session& s) {
  auto files = s.flags.list("filename");
  if (files.size() != 1) return usage_error("--raw can only use a single local file or stdin");
  if (s.flags.boolean("edit")) return usage_error("--raw and --edit are mutually exclusive");
  if (!s.flags.text("selector").empty()) return usage_error("--raw and --selector (-l) are mutually exclusive");
  return send_raw(s, "POST", true);
}

Result<int> run_create(Session& s) {
  if (!s.words().empty()) return usage_error("Unexpected args: [" + join(s.words(), " ") + "]");
  if (s.flags.list("filename").empty() && s.flags.text("kustomize").empty())
    return plain_error("must specify one of -f and -k");
  if (s.flags.changed("raw")) return run_raw(s);
  DryRun dry_run = TRY(dry_run_of(s));
  WriteOptions write = TRY(write_options_of(s));
  auto printer = TRY(result_printer(s, dry_run));
  auto selected = TRY(select(s, selection_of(s)));
  for (auto& e : selected.errors) s.fail(e);
  auto* objects = TRY(s.objects());
  auto create = [&](const Item& item, Json object) -> Status {
    if (s.flags.boolean("save-config")) object = with_last_applied(std::move(object));
    if (dry_run != DryRun::kClient) {
      auto created = objects->create(item.mapping, item.ns, object, write);
      if (!created) return with_source(created.error(), "creating", item.source);
      object = std::move(*created);
    }
    return printer->print(item, object, "created");
  };
  if (s.flags.boolean("edit")) {
    // Object by object, each in an editor of its own.
    EditLoop loop;
    loop.save = [&](const Item& before, const Item& edited) -> Status {
      Item item = edited;
      if (item.ns.empty()) item.ns = before.ns;
      return create(item, edited.object);
    };
    std::vector<Error> errors;
    for (auto& item : selected.items) {
      auto code = edit_loop(s, {item}, loop);
      if (!code) errors.push_back(code.error());
    }
    s.fail(errors);
    return 0;
  }
  for (auto& item : selected.items) {
    auto status = create(item, item.object);
    if (!status) s.fail(status.error());
  }
  if (selected.items.empty() && !s.failed()) return plain_error("no objects passed to create");
  return 0;
}

constexpr const Command* kCreateChildren[] = {
    &kCreateClusterRole,
    &kCreateClusterRoleBinding,
    &kCreateConfigMap,
    &kCreateCronJob,
    &kCreateDeployment,
    &kCreateIngress,
    &kCreateJob,
    &kCreateNamespace,
    &kCreatePodDisruptionBudget,
    &kCreatePriorityClass,
    &kCreateQuota,
    &kCreateRole,
    &kCreateRoleBinding,
    &kCreateSecret,
    &kCreateService,
    &kCreateServiceAccount,
    &kCreateToken,
};

}  // namespace

constexpr Command kCreate{
    .use = "create -f FILENAME",
    .brief = "Add new objects, from manifests or from flags",
    .text =
        "Create the objects that files describe, or, with one of the commands below, an object that flags describe.",
    .examples =
        "  # A file\n  kubectl create -f web.yaml\n\n  # Standard input\n  cat web.json | kubectl create -f -\n\n"
        "  # Edit what a generator makes, without a file\n  kubectl create deployment web --image=web:1 "
        "--dry-run=client -o yaml\n",
    .flags = flags_create,
    .run = run_create,
    .children = kCreateChildren,
};

}  // namespace skerry::kubectl
