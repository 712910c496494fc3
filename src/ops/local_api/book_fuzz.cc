// What a hostile node writes into its book, all the way to an object that it is merged into.
#include <cstdint>

#include "ops/local_api/book.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Json deployment = *json::parse_json(
      R"({"metadata":{"labels":{"a":"b"}},"spec":{"replicas":1,"template":{"spec":{"containers":[{"name":"c"}]}}}})");
  const onsite::Changes changes = onsite::read_changes({reinterpret_cast<const char*>(data), size});
  onsite::Ledger ledger;
  ledger.take_in(changes, "book");
  Json book;
  ledger.write_to(book);
  for (const onsite::Change& change : onsite::Ledger::of(book).changes) {
    Json object = deployment;
    (void)change.text();
    (void)onsite::merge_fields(onsite::type_of(change.gvr), object, change.fields);
    for (const onsite::Field& field : change.fields) onsite::put_field(onsite::type_of(change.gvr), object, field);
  }
  return 0;
}
