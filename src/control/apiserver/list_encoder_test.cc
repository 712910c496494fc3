#include "control/apiserver/list_encoder.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"

using namespace skerry;
using namespace skerry::apiserver;

TEST_CASE("list encoder: items encoded one by one give the bytes of the list encoded as one value") {
  const api::Catalog catalog;
  const api::ResourcePtr row = catalog.find(api::kConfigMaps);
  const std::vector<std::string> texts = {"plain",
                                          "ends with a break\n",
                                          "keeps breaks\n\n",
                                          "no\nbreak at the end",
                                          "",
                                          std::string(90, 'a') + " is folded",
                                          "{}"};
  const Form forms[] = {{.encoding = Form::Encoding::kYaml}, {.encoding = Form::Encoding::kProtobuf}, {.pretty = true}};
  api::List list{.items = {}, .revision = 7, .continue_token = "next", .remaining = 3};
  Json expected = {{"apiVersion", "v1"},
                   {"kind", "ConfigMapList"},
                   {"metadata", {{"resourceVersion", "7"}, {"continue", "next"}, {"remainingItemCount", 3}}},
                   {"items", Json::array()}};
  for (const std::string& text : texts) {  // the first list is empty
    for (const Form& form : forms) {
      const auto encoder = ListEncoder::of(list, row.get(), form, {}, WallTime());
      REQUIRE(encoder);
      std::string encoded;
      for (const Bytes& part : encoder->whole(list.items)) encoded += *part;
      CHECK(encoded == *encode(expected, form));
    }
    // The text is the last thing in the item, where it meets the separator.
    const Json item = {{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", {{"name", "m"}, {"uid", text}}}};
    list.items.push_back(api::Object::from_json(item));
    expected["items"].push_back({{"metadata", item["metadata"]}});
  }
}
