#include "kubectl/commands/change/delete_flags.h"

namespace skerry::kubectl {

std::vector<Flag> delete_flags(std::string_view wait_default) {
  using enum FlagType;
  return {
      {"cascade", 0, kString, "background",
       "What happens to objects that the deleted one owns: \"background\" deletes them afterwards, \"foreground\" "
       "deletes them first, and \"orphan\" keeps them.",
       "background"},
      {"force", 0, kBool, "false",
       "Remove the object from the API without waiting for its node to stop it. Its containers may still run and write "
       "data."},
      {"grace-period", 0, kInt, "-1",
       "Seconds that a pod gets to shut down. A negative value keeps the pod's own setting; 0 needs --force."},
      {"timeout", 0, kDuration, "0s", "How long to wait for the deletion to finish. 0 sets no practical limit."},
      {"wait", 0, kBool, wait_default, "Return only when finalizers have run and the objects no longer exist."},
  };
}

Result<Json> delete_options_of(Session& s) {
  Json options = Json::object();
  std::string cascade = s.flags.text("cascade");
  if (cascade == "true") {
    s.err << "warning: --cascade=true is deprecated (boolean value) and can be replaced with --cascade=background.\n";
    cascade = "background";
  } else if (cascade == "false") {
    s.err << "warning: --cascade=false is deprecated (boolean value) and can be replaced with --cascade=orphan.\n";
    cascade = "orphan";
  }
  if (cascade == "background") options["propagationPolicy"] = "Background";
  else if (cascade == "orphan") options["propagationPolicy"] = "Orphan";
  else if (cascade == "foreground") options["propagationPolicy"] = "Foreground";
  else
    return plain_error("invalid cascade value (" + cascade +
                       "). Must be \"background\", \"foreground\", or \"orphan\"");
  int64_t grace = s.flags.number("grace-period");
  bool force = s.flags.boolean("force"), now = s.flags.has("now") && s.flags.boolean("now");
  if (now) {
    if (s.flags.changed("grace-period")) return plain_error("--now and --grace-period cannot be specified together");
    grace = 1;
  }
  // Only --force asks for the end of a pod without the node's word.
  if (grace == 0 && !force) grace = 1;
  if (grace >= 0) options["gracePeriodSeconds"] = grace;
  return options;
}

}  // namespace skerry::kubectl
