#include "store/store/epochs.h"

#include <doctest/doctest.h>

namespace skerry::store {
namespace {

TEST_CASE("epochs: only lost durable writes and unknown epochs contradict a history") {
  const Epochs epochs = parse_epochs("7.0.0 8.100.1000 9.1100.2000");
  const auto lacks = [&](const char* seen) { return contradicts(epochs, parse_observation(seen).value()); };
  CHECK_FALSE(lacks("7.0.500.100"));      // Heartbeats were lost in a crash.
  CHECK_FALSE(lacks("7.0.50.1100"));      // A watch continued under the next leader.
  CHECK_FALSE(lacks("8.1000.1001.500"));  // The loss was accepted earlier.
  CHECK(lacks("7.0.50.101"));
  CHECK(lacks("7.0.50.1101"));
  CHECK(lacks("7.0.1050.1050"));
  CHECK(lacks("5.1000.1050.90"));
  CHECK_FALSE(contradicts({}, {5, 0, 1, 1}));
}

TEST_CASE("epochs: a restore explains only what was seen before it") {
  const Epochs epochs = parse_epochs("7.0.0 8.100.1000200");
  CHECK(was_restored_since(epochs, {5, 150, 200, 200}));
  CHECK_FALSE(was_restored_since(epochs, {8, 1'000'200, 1'000'300, 200}));
}

TEST_CASE("epochs: one that has dropped out of the list proves nothing") {
  Epochs epochs = parse_epochs("7.0.0");
  for (int64_t start = 1; start < 200; ++start) epochs = parse_epochs(with_new_epoch(epochs, start, start));
  CHECK(epochs.size() == 128);
  CHECK_FALSE(contradicts(epochs, {7, 0, 0, 0}));
  CHECK(contradicts(epochs, {7, 150, 150, 150}));
}

TEST_CASE("epochs: dropping the oldest ones does not look like a restore") {
  Epochs epochs = parse_epochs("7.0.0.41");
  for (int64_t start = 65'536; start < 20'000'000; start += 65'536)
    epochs = parse_epochs(with_new_epoch(epochs, start, start, 41));
  CHECK_FALSE(was_restored_since(epochs, {5, 0, 2, 2}));
  CHECK(was_restored_since(parse_epochs("8.2000000.2000000.41"), {5, 0, 2, 2}));
}

}  // namespace
}  // namespace skerry::store
