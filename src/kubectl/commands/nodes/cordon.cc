#include "kubectl/commands/nodes/cordon.h"

#include "kubectl/commands/completion.h"
#include "kubectl/commands/nodes/commands.h"
#include "kubectl/commands/objects.h"

namespace skerry::kubectl {

namespace {

std::vector<Flag> flags_cordon() { return {dry_run_flag(), selector_flag()}; }

Result<int> run_cordon(Session& s, bool unschedulable) {
  DryRun dry_run = TRY(dry_run_of(s));
  auto nodes = TRY(select_nodes(s));
  TRY(cordon_nodes(s, nodes, unschedulable, dry_run));
  return 0;
}

std::vector<std::string> complete_nodes(Session& s, const std::string& prefix) {
  return complete_names(s, "nodes", prefix);
}

}  // namespace

Result<std::vector<Item>> select_nodes(Session& s) {
  std::string selector = s.flags.text("selector");
  if (s.words().empty() && selector.empty()) return usage_error("USAGE: " + std::string(s.command.use) + " [flags]");
  if (!s.words().empty() && !selector.empty())
    return usage_error("cannot specify both a node name and a --selector option");
  Selection q;
  q.words = s.words();
  q.words.insert(q.words.begin(), "nodes");
  q.label_selector = selector;
  Selected selected = TRY(select(s, q, {.fetch = true}));
  // A word that names no node may be meant as the value of a flag, as in "--force false".
  if (!selected.errors.empty()) return selected.errors.front();
  return std::move(selected.items);  // none is no error, and nothing is said
}

Status cordon_nodes(Session& s, const std::vector<Item>& nodes, bool unschedulable, DryRun dry_run) {
  auto* objects = TRY(s.objects());
  const char* word = unschedulable ? "cordoned" : "uncordoned";
  for (auto& node : nodes) {
    std::string operation = word;
    if (json::boolean(node.object, {"spec", "unschedulable"}) == unschedulable) {
      operation = "already " + operation;
    } else if (dry_run != DryRun::kClient) {
      Json patch = {{"spec", {{"unschedulable", unschedulable ? Json(true) : Json(nullptr)}}}};
      auto answer = objects->patch(node.mapping, "", node.name, PatchKind::kStrategic, json::dump(patch),
                                   {.dry_run = dry_run == DryRun::kServer});
      if (!answer) {
        s.fail(plain_error("unable to " + std::string(unschedulable ? "cordon" : "uncordon") + " node \"" + node.name +
                           "\": " + answer.error().message));
        continue;
      }
    }
    s.out << "node/" << node.name << ' ' << operation
          << (dry_run == DryRun::kClient   ? " (dry run)"
              : dry_run == DryRun::kServer ? " (server dry run)"
                                           : "")
          << '\n';
  }
  s.out << std::flush;
  return {};
}

constexpr Command kCordon{
    .use = "cordon NODE",
    .brief = "Keep new pods off a node",
    .text = "New pods are not put on the node; those that run there stay.",
    .examples = "  kubectl cordon shop-1\n",
    .flags = flags_cordon,
    .run = [](Session& s) { return run_cordon(s, true); },
    .complete = complete_nodes,
};
constexpr Command kUncordon{
    .use = "uncordon NODE",
    .brief = "Let a node take new pods again",
    .text = "New pods may be put on the node again.",
    .examples = "  kubectl uncordon shop-1\n",
    .flags = flags_cordon,
    .run = [](Session& s) { return run_cordon(s, false); },
    .complete = complete_nodes,
};

}  // namespace skerry::kubectl
