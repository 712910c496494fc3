#include "control/apiserver/work_budget.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::apiserver;

TEST_CASE("work budget: who has his share is told to come again, others and small requests find room") {
  constexpr size_t kMb = 1 << 20;
  WorkBudget budget(16 * kMb);
  const http::Party tenant{"tenant"}, other{"other"}, node{"node", true};
  WorkBudget::Share first(budget, tenant), second(budget, tenant), of_other(budget, other), of_node(budget, node);
  CHECK(first.resize(7 * kMb));
  const Status refused = second.resize(3 * kMb / 2);
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kTooManyRequests));
  CHECK(refused.error().retry_after_s > 0);
  CHECK(second.resize(10'000));  // to delete something, for instance
  CHECK(of_other.resize(4 * kMb));
  CHECK(of_node.resize(5 * kMb));
  CHECK(budget.used() > 15 * kMb);
}

TEST_CASE("work budget: what is larger than any share has a place, and tenants cannot take the last one") {
  WorkBudget budget(16 << 20);
  const http::Party tenant{"tenant"}, other{"other"}, node{"node", true};
  WorkBudget::Share of_other(budget, other), of_node(budget, node);
  {
    WorkBudget::Share of_tenant(budget, tenant);
    CHECK(of_tenant.resize(50 << 20));
    CHECK(budget.used() == 0);
    CHECK(!of_other.resize(50 << 20));
    CHECK(of_node.resize(50 << 20));
  }
  CHECK(of_node.resize(1 << 20));  // leaves its place
  CHECK(of_other.resize(50 << 20));
}

TEST_CASE("work budget: a body costs what it may become") {
  std::string many = "[{}";
  for (int i = 0; i < 999; ++i) many += ",{}";
  many += "]";
  CHECK(cost_to_parse("application/json", many) > 100'000);
  CHECK(cost_to_parse("application/json", "\"" + many + "\"") < 10'000);
  CHECK(cost_to_parse("application/vnd.kubernetes.protobuf", std::string(2000, '\0')) > 100'000);
  CHECK(cost_to_work_on(*json::parse_json(many)) > 400'000);
  CHECK(cost_to_work_on(Json()) < 1000);

  // So does a stored object that is changed, or sent in another form.
  Json data = Json::object();
  for (int i = 0; i < 1000; ++i) data["k" + std::to_string(i)] = "";
  api::Response response;
  response.object = api::Object::from_json({{"metadata", {{"name", "many"}}}, {"data", data}});
  CHECK(cost_to_change(*response.object) > 400'000);
  CHECK(cost_to_render(response, Form{.encoding = Form::Encoding::kYaml}) > 100'000);
  CHECK(cost_to_render(response, Form{.encoding = Form::Encoding::kProtobuf}) > 2 * response.object->size());
  CHECK(cost_to_render(response, Form{}) < 10'000);
}

TEST_CASE("work budget: large requests are charged their bytes") {
  constexpr size_t kMb = 1 << 20;
  WorkBudget budget(64 * kMb);
  const http::Party node{"node", true};
  WorkBudget::Share first(budget, node), second(budget, node), third(budget, node);
  CHECK(first.resize(250 * kMb));
  CHECK(second.resize(250 * kMb));
  CHECK(!third.resize(100 * kMb));
  CHECK(second.resize(100 * kMb));
  CHECK(third.resize(100 * kMb));
}

TEST_CASE("work budget: streamed lists leave room for other clients' lists, and for writes") {
  constexpr size_t kMb = 1 << 20;
  WorkBudget budget(16 * kMb);
  WorkBudget::Share tenant(budget, {"tenant"}), other(budget, {"other"});
  WorkBudget::ListShare huge = tenant.for_list(), second = tenant.for_list(), of_other = other.for_list();
  CHECK(huge.resize(100 * kMb));  // any one list can be served
  const Status refused = second.resize(kMb);
  REQUIRE(!refused);
  CHECK(refused.error().retry_after_s > 0);
  CHECK(of_other.resize(3 * kMb));
  CHECK(tenant.resize(kMb));
}
