// The tree of commands: what there is, under the headings of `kubectl --help`.
#include "kubectl/commands/certificate/certificate.h"
#include "kubectl/commands/change/commands.h"
#include "kubectl/commands/config/commands.h"
#include "kubectl/commands/describe/describe.h"
#include "kubectl/commands/globals.h"
#include "kubectl/commands/nodes/commands.h"
#include "kubectl/commands/plugin.h"
#include "kubectl/commands/read/commands.h"
#include "kubectl/commands/streaming/commands.h"
#include "kubectl/commands/wait/wait.h"
#include "kubectl/commands/workloads/commands.h"

namespace skerry::kubectl {

namespace {

// One command a line, in the order of `kubectl --help`.
constexpr const Command* kBeginner[] = {
    &kCreate,
    &kExpose,
    &kRun,
    &kSet,
};
constexpr const Command* kIntermediate[] = {
    &kExplain,
    &kGet,
    &kEdit,
    &kDelete,
};
constexpr const Command* kDeploy[] = {
    &kRollout,
    &kScale,
    &kAutoscale,
};
constexpr const Command* kClusterCommands[] = {
    &kCertificate, &kClusterInfo, &kTop, &kCordon, &kUncordon, &kDrain, &kTaint,
};
constexpr const Command* kTroubleshooting[] = {
    &kDescribe, &kLogs, &kAttach, &kExec, &kPortForward, &kProxy, &kCp, &kAuth, &kDebug, &kEvents,
};
constexpr const Command* kAdvanced[] = {
    &kDiff, &kApply, &kPatch, &kReplace, &kWait, &kKustomize,
};
constexpr const Command* kSettings[] = {
    &kLabel,
    &kAnnotate,
    &kCompletion,
};
constexpr const Command* kOther[] = {
    &kApiResources, &kApiVersions, &kConfig, &kPlugin, &kVersion, &kOptions, &kAlpha,
};

constexpr CommandGroup kGroups[] = {
    {"Create workloads:", kBeginner},         {"Work with objects:", kIntermediate},
    {"Roll out and scale:", kDeploy},         {"Operate nodes and the cluster:", kClusterCommands},
    {"Find faults:", kTroubleshooting},       {"Work with manifests:", kAdvanced},
    {"Metadata and shell setup:", kSettings}, {"The client and the API:", kOther},
};

}  // namespace

std::span<const CommandGroup> command_groups() { return kGroups; }

}  // namespace skerry::kubectl
