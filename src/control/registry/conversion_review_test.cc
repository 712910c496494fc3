#include "control/registry/conversion_review.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::registry;

namespace {

Json berth(const std::string& name, const std::string& version = "example.com/v1") {
  return {{"apiVersion", version},
          {"kind", "Berth"},
          {"metadata", {{"name", name}, {"namespace", "n"}, {"uid", "u-" + name}, {"generation", 3}}},
          {"spec", {{"place", "east/3"}}}};
}

Json review_of(std::vector<Json> objects, const char* version = "v1") {
  auto review =
      make_review({{"conversionReviewVersions", {"v9", version}}}, "id-1", "example.com/v2", std::move(objects));
  REQUIRE(review);
  return *review;
}

// As a webhook would answer that does its work.
Json answer_to(const Json& review) {
  Json made = review["request"]["objects"];
  for (Json& object : made) object["apiVersion"] = "example.com/v2";
  return {{"apiVersion", review["apiVersion"]},
          {"kind", "ConversionReview"},
          {"response",
           {{"uid", review["request"]["uid"]}, {"result", {{"status", "Success"}}}, {"convertedObjects", made}}}};
}

}  // namespace

TEST_CASE("conversion: a webhook is asked in the first version of the review that both know") {
  const Json review = review_of({berth("a")}, "v1beta1");
  CHECK(review["apiVersion"] == "apiextensions.k8s.io/v1beta1");
  CHECK(review["request"]["uid"] == "id-1");
  CHECK(review["request"]["desiredAPIVersion"] == "example.com/v2");
  CHECK(review["request"]["objects"] == Json::array({berth("a")}));
  CHECK(make_review({{"conversionReviewVersions", {"v9"}}}, "", "", {}).error().message ==
        "no supported conversion review versions");
}

TEST_CASE("conversion: of metadata a webhook changes labels and annotations, and nothing else") {
  const Json review = review_of({berth("a"), berth("b")});
  Json answer = answer_to(review);
  Json& metadata = answer["response"]["convertedObjects"][1]["metadata"];
  metadata["labels"] = {{"was", "v1"}};
  metadata["generation"] = 99;
  metadata["finalizers"] = {"example.com/mine"};
  answer["response"]["convertedObjects"][1]["spec"] = {{"number", 3}};
  const auto made = take_converted(review, answer);
  REQUIRE_MESSAGE(made, made.error().message);
  REQUIRE(made->size() == 2);
  Json expected = berth("b", "example.com/v2");
  expected["metadata"]["labels"] = {{"was", "v1"}};
  expected["spec"] = {{"number", 3}};
  CHECK(made->at(1) == expected);
}

TEST_CASE("conversion: what a webhook answers is checked, in Kubernetes' words") {
  struct Row {
    const char* change;  // a merge patch of a good answer
    const char* why;
  };
  const std::vector<Row> rows = {
      {R"({"kind":"Review"})",
       "failed: expected webhook response of apiextensions.k8s.io/v1, Kind=ConversionReview, got "
       "apiextensions.k8s.io/v1, Kind=Review"},
      {R"({"response":null})", "failed: no response provided"},
      {R"({"response":{"uid":"other"}})", R"(failed: expected response.uid="id-1", got "other")"},
      {R"({"response":{"result":{"status":"Failure","message":"no such berth"}}})", "failed: no such berth"},
      {R"({"response":{"result":{"status":"Failure"}}})",
       "failed: response.result.status was 'Failure', not 'Success'"},
      {R"({"response":{"convertedObjects":[]}})", "returned 0 objects, expected 1"},
      {R"({"response":{"convertedObjects":[{"apiVersion":"example.com/v3","kind":"Berth"}]}})",
       "returned invalid object: invalid groupVersion (expected example.com/v2, received example.com/v3)"},
      {R"({"response":{"convertedObjects":[{"apiVersion":"example.com/v2","kind":"Boat"}]}})",
       "returned invalid object: invalid kind (expected Berth, received Boat)"},
      {R"({"response":{"convertedObjects":[{"apiVersion":"example.com/v2","kind":"Berth","metadata":{"name":"b"}}]}})",
       "returned invalid object: must have the same name: a != b"},
      {R"({"response":{"convertedObjects":[{"apiVersion":"example.com/v2","kind":"Berth",
          "metadata":{"name":"a","namespace":"n","uid":"x"}}]}})",
       "returned invalid object: must have the same UID: u-a != x"},
      {R"({"response":{"convertedObjects":[{"apiVersion":"example.com/v2","kind":"Berth",
          "metadata":{"name":"a","namespace":"n","uid":"u-a","labels":{"x":1}}}]}})",
       "returned invalid metadata: metadata.labels[x] must be a string, but is int64 in converted object"},
      {R"({"response":{"convertedObjects":[{"apiVersion":"example.com/v2","kind":"Berth",
          "metadata":{"name":"a","namespace":"n","uid":"u-a","annotations":[]}}]}})",
       "returned invalid metadata: invalid metadata.annotations of type []interface {} in converted object"},
  };
  const Json review = review_of({berth("a")});
  for (const Row& row : rows) {
    Json answer = answer_to(review);
    answer.merge_patch(Json::parse(row.change));
    const auto made = take_converted(review, answer);
    REQUIRE(!made);
    CHECK(made.error().message == "conversion webhook for example.com/v1, Kind=Berth " + std::string(row.why));
    CHECK(made.error().http_code() == 500);
  }
  Json bad_label = answer_to(review);
  bad_label["response"]["convertedObjects"][0]["metadata"]["labels"] = {{"x", "not a label"}};
  CHECK(take_converted(review, bad_label).error().message.find("returned invalid metadata: metadata.labels: ") !=
        std::string::npos);
  // The first version of the review did not name itself, nor what it answers.
  const Json old = review_of({berth("a")}, "v1beta1");
  Json answer = answer_to(old);
  answer.erase("kind");
  answer["response"].erase("uid");
  CHECK(take_converted(old, answer));
}
