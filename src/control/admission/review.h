// AdmissionReview: what a webhook is asked, what it may answer, and what is made of that. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::admission {

// The first of `versions` (a webhook's admissionReviewVersions) that we know: "v1", "v1beta1"; "": none.
std::string review_version(const Json& versions);

// `request`: an AdmissionRequest without its uid and objects, which may be null.
Json make_review(const std::string& version, const std::string& uid, Json request, const Json* object,
                 const Json* existing);

struct Verdict {
  bool allowed = false;
  Json result{};  // a Status or null
  Json patch{};   // operations of a JSON patch; null: none
  std::vector<std::string> warnings{};
  std::map<std::string, std::string> annotations{};
};
// An Error says what is wrong with the answer, in Kubernetes' words. `mutating`: it may hold a patch.
Result<Verdict> read_review(const Json& answer, const std::string& version, const std::string& uid, bool mutating);

// What the client is told whose request the webhook `name` has refused.
Error denied(const std::string& name, const Json& result);

}  // namespace skerry::admission
