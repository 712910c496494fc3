// Any answer of a conversion webhook: what is believed is the object that was sent, in the version that was asked for.
#include "control/registry/conversion_review.h"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  static const Json sent = {{"apiVersion", "a.b/v1"}, {"kind", "K"}, {"metadata", {{"name", "n"}, {"generation", 1}}}};
  static const Json review = *registry::make_review({{"conversionReviewVersions", Json::array({"v1"})}}, "u", "a.b/v2",
                                                    std::vector<Json>(1, sent));
  auto answer = json::parse_json(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!answer) return 0;
  auto converted = registry::take_converted(review, std::move(*answer));
  if (!converted) return 0;
  if (converted->size() != 1) abort();
  Json& object = converted->front();
  for (const char* free : {"labels", "annotations"}) object["metadata"].erase(free);
  if (object["apiVersion"] != "a.b/v2" || object["kind"] != "K" || object["metadata"] != sent["metadata"]) abort();
  return 0;
}
