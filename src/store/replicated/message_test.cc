#include "store/replicated/message.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::replica;

namespace {

Message entry_of_three() {
  using store::Operation;
  store::Decided step;
  step.revision = 70'000;
  step.transaction.operations = {{Operation::Kind::kPut, "/plain", make_bytes("open"), 0},
                                 {Operation::Kind::kPut, "/secret", make_bytes("password"), Operation::kAny},
                                 {Operation::Kind::kDelete, "/gone", nullptr, 17}};
  step.transaction.deletes = true;
  step.written = {step.transaction.operations[0].value, make_bytes("sealed"), nullptr};
  Message entry{Kind::kWrites, {3, 300, 69'999}};
  entry.steps = {step};
  entry.tickets = {{UINT64_MAX, 5}};
  return entry;
}

}  // namespace

TEST_CASE("message: an entry has what lies on the disk, and not what was encrypted") {
  const Bytes bytes = encode(entry_of_three());
  CHECK(bytes->find("password") == std::string::npos);
  const auto read = decode(*bytes);
  REQUIRE(read);
  CHECK(read->position.beat == 69'999);
  CHECK(read->tickets.at(0).origin == UINT64_MAX);
  const store::Decided& step = read->steps.at(0);
  CHECK(step.revision == 70'000);
  CHECK(step.transaction.deletes);
  const auto& operations = step.transaction.operations;
  REQUIRE(operations.size() == 3);
  CHECK(*operations[0].value == "open");
  CHECK(operations[0].value == step.written[0]);
  CHECK(operations[1].value == nullptr);
  CHECK(operations[1].expected == store::Operation::kAny);
  CHECK(*step.written[1] == "sealed");
  CHECK(operations[2].kind == store::Operation::Kind::kDelete);
  CHECK(operations[2].expected == 17);
}

TEST_CASE("message: what is cut is refused, what is added is ignored, a later version is named") {
  std::string bytes = *encode(entry_of_three());
  for (size_t size = 0; size < bytes.size(); ++size) CHECK(!decode(bytes.substr(0, size)));
  CHECK(decode(bytes + "a later field"));
  bytes[0] = 2;
  CHECK(decode(bytes).error().is(Reason::kNotImplemented));
}

TEST_CASE("message: many values go in parts, of which the last says so") {
  const std::vector<store::Value> values(5, {"/node", 9, make_bytes(std::string(600'000, 'x'))});
  const std::vector<Bytes> parts = encode_in_parts({Kind::kFlush}, values);
  REQUIRE(parts.size() == 3);
  for (size_t i = 0; i < parts.size(); ++i) {
    CHECK(decode(*parts[i])->last == (i == 2));
    CHECK(decode(*parts[i])->values.size() == (i == 2 ? 1 : 2));
  }
  CHECK(decode(*encode_in_parts({Kind::kFlush}, {}).at(0))->last);
}
