#include "net/dns/message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view packet(reinterpret_cast<const char*>(data), size);
  auto parsed = skerry::dns::parse_query(packet);
  if (parsed) {
    skerry::dns::Answer a;
    a.answers.push_back(skerry::dns::a_record(parsed->query.question.name, "10.0.0.1", 5));
    std::string out = skerry::dns::write_answer(parsed->query, a, 512);
    if (out.size() > 512 + 271) __builtin_trap();
  }
  if (auto response = skerry::dns::parse_response(packet)) {  // what is passed on can be read again
    skerry::dns::Query query;
    query.raw_name = response->question.name;
    const std::string out = skerry::dns::write_answer(query, *response, 4096);
    const auto again = skerry::dns::parse_response(out);
    if (!again || (!again->truncated && again->answers.size() != response->answers.size())) __builtin_trap();
  }
  return 0;
}
