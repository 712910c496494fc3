#include "kube/lan_discovery/lan.h"

#include <doctest/doctest.h>

namespace skerry::lan {

TEST_CASE("lan: the longest answer is smaller than the shortest question, and both are read as written") {
  std::string name = "a";
  while (name.size() < 253) name += ".a";
  const Packet answer{true, Role::kNode, "12345678", 10250, std::string(64, 'f'), name};
  const Packet question{false, Role::kNode, "12345678", 0, "", ""};
  CHECK(encode(answer).size() < encode(question).size());
  CHECK(decode(encode(answer)) == answer);
  CHECK(decode(encode(answer) + "what later versions add") == answer);
  CHECK(decode(encode(question)) == question);
  CHECK_FALSE(decode(encode(question).substr(0, kQuestionBytes - 1)));
  CHECK_FALSE(decode(encode({true, Role::kNode, "12345678", 1, "aa", "../x"})));
}

TEST_CASE("lan: who answers which question") {
  const Offer offer{Role::kServer, {"new", "old"}, 6443, ""};
  const struct {
    bool answer;
    Role role;
    const char *asked, *told;
  } cases[] = {{false, Role::kServer, "new", "new"}, {false, Role::kServer, "old", "old"},
               {false, Role::kServer, "", "new"},    {false, Role::kServer, "other", "-"},
               {false, Role::kNode, "new", "-"},     {true, Role::kServer, "new", "-"}};
  for (const auto& c : cases) {
    const auto answer = answer_to({c.answer, c.role, "12345678", 0, c.asked, ""}, offer);
    CHECK((answer ? answer->cluster : "-") == c.told);
  }
}

}  // namespace skerry::lan
