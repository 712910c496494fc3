#include "ops/status/log_filter.h"

#include "lib/base/strings.h"
#include "ops/support/scrubber.h"

namespace skerry::status {

std::string hide_secrets_in_log(std::string_view log, const Json& pod, const Json& secrets) {
  support::Scrubber scrubber;
  for (const Json& secret : json::array_or_empty(secrets))
    for (const Json& value : json::object_or_empty(json::find(secret, "data")))
      if (value.is_string()) scrubber.learn(base64_decode(value.get_ref<const std::string&>()).value_or(""));
  for (const char* list : {"initContainers", "containers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list))
      for (const Json& variable : json::list_of(container, "env"))
        if (support::names_a_secret(json::str(variable, "name"))) scrubber.learn(json::str(variable, "value"));
  return scrubber.scrub(log);
}

}  // namespace skerry::status
