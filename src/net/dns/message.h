// DNS messages (RFC 1035, EDNS0 of RFC 6891): reading queries, writing answers. Pure; every read is bounded.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::dns {

enum Type : uint16_t {
  kA = 1,
  kNs = 2,
  kCname = 5,
  kSoa = 6,
  kPtr = 12,
  kTxt = 16,
  kAaaa = 28,
  kSrv = 33,
  kOpt = 41,
  kIxfr = 251,
  kAxfr = 252,
  kAny = 255
};
enum Rcode : uint8_t {
  kNoError = 0,
  kFormErr = 1,
  kServFail = 2,
  kNxDomain = 3,
  kNotImp = 4,
  kRefused = 5,
  kBadVers = 16
};

struct Question {
  std::string name;  // lower case, no trailing dot; "" is the root. A dot within a label is "\d", a backslash "\b"
  uint16_t type = 0;
  uint16_t cls = 1;
  bool operator==(const Question&) const = default;
};

struct Query {
  uint16_t id = 0;
  uint8_t opcode = 0;
  bool recursion_desired = false;
  bool checking_disabled = false, dnssec_ok = false;  // CD and DO
  Question question;
  std::string raw_name;  // as asked, for echoing its case (0x20)
  std::optional<uint16_t> edns_payload;
};

// One question exactly. Nothing for what is no query at all (too short, or a response): not to be answered.
// `error` is set, with id and flags usable, for what deserves an error answer.
struct ParsedQuery {
  Query query;
  Rcode error = kNoError;
};
std::optional<ParsedQuery> parse_query(std::string_view packet);

struct Record {
  std::string name;  // no trailing dot
  uint16_t type = 0;
  uint32_t ttl_s = 5;
  std::string data;  // rdata, encoded, with no pointers in its names
};
Record a_record(std::string name, std::string_view ip,
                uint32_t ttl_s);  // A or AAAA by the address; type 0 if unparsable
Record name_record(std::string name, uint16_t type, std::string_view target, uint32_t ttl_s);  // CNAME, PTR, NS
Record srv_record(std::string name, uint16_t priority, uint16_t weight, uint16_t port, std::string_view target,
                  uint32_t ttl_s);
Record txt_record(std::string name, std::string_view text, uint32_t ttl_s);
Record soa_record(std::string zone, uint32_t serial, uint32_t ttl_s);

struct Answer {
  Rcode rcode = kNoError;
  bool authoritative = true;
  std::vector<Record> answers{}, authority{}, additional{};
  bool authentic = false;      // AD: the upstream says it has checked the signatures
  std::string goes_on_with{};  // not empty: the last record is an alias of this name, which must be asked elsewhere
};
// At most `limit` bytes: what does not fit is left out and the TC bit set.
std::string write_answer(const Query& query, const Answer& answer, size_t limit);

// The same question about another name, with id 0.
std::string write_query(const Query& query, std::string_view name);

// What an upstream says, to be passed on in an answer of ours. Nothing for what is malformed.
struct Response : Answer {
  uint16_t id = 0;
  bool truncated = false;  // then it has no records
  Question question;
};
std::optional<Response> parse_response(std::string_view packet);

// As it goes over TCP.
std::string with_length(std::string_view packet);
// Takes one such from the front; nothing while it is not whole.
std::optional<std::string_view> take_with_length(std::string_view& stream);

// "a.b.c" in wire form; empty if a label is longer than 63 or the name than 255 octets.
std::string encode_name(std::string_view name);

}  // namespace skerry::dns
