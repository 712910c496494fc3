// An expression over an object with a declared type and one without. Whatever it is, it must end soon.
#include <cstdint>

#include "lib/cel/program.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Json object =
      Json::parse(R"({"n":3,"s":"a b","t":"2026-01-02T03:04:05Z","l":["x","y"],"m":{"k":1.5},"i":"7%"})");
  static const cel::TypeRef type = [] {
    const cel::TypeRef text = cel::simple(cel::Kind::kString);
    auto set = std::make_shared<cel::Type>(*cel::list_of(text));
    set->merge = cel::Merge::kSet;
    return cel::object("self", {{"n", "n", cel::simple(cel::Kind::kInt)},
                                {"s", "s", text},
                                {"t", "t", cel::simple(cel::Kind::kTimestamp)},
                                {"l", "l", set},
                                {"m", "m", cel::map_of(text, cel::simple(cel::Kind::kDouble))},
                                {"i", "i", cel::simple(cel::Kind::kDyn)}});
  }();
  if (size > 2000) return 0;
  std::string_view text(reinterpret_cast<const char*>(data), size);
  for (bool unchecked : {false, true}) {
    cel::Environment environment;
    environment.variables = {{"self", type}, {"any", cel::simple(cel::Kind::kDyn)}};
    environment.find_type = cel::find_mutation_type;
    environment.unchecked = unchecked;
    auto program = cel::Program::compile(text, environment);
    if (!program) continue;
    cel::Evaluation evaluation({1'000'000, 300'000, 8 << 20});
    cel::Value variables[] = {cel::Value::json(evaluation, object, type.get()),
                              cel::Value::json(evaluation, object, nullptr)};
    cel::Value result = program->run(evaluation, variables);
    // Even showing a value takes steps.
    try {
      (void)cel::display(evaluation, result);
    } catch (const cel::Abandoned&) {
    }
  }
  return 0;
}
