#include "net/dns/message.h"

#include <map>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::dns {
namespace {

uint16_t get16(std::string_view p, size_t at) {
  return static_cast<uint16_t>(static_cast<unsigned char>(p[at]) << 8 | static_cast<unsigned char>(p[at + 1]));
}
void put16(std::string& out, uint16_t v) {
  out += static_cast<char>(v >> 8);
  out += static_cast<char>(v & 0xff);
}
void put32(std::string& out, uint32_t v) {
  put16(out, static_cast<uint16_t>(v >> 16));
  put16(out, static_cast<uint16_t>(v & 0xffff));
}

// Reads an uncompressed or compressed name at `at`, moving it past the name. False on anything malformed.
bool read_name(std::string_view p, size_t& at, std::string& out) {
  size_t pos = at;
  bool jumped = false;
  int jumps = 0;
  size_t octets = 1;
  out.clear();
  for (;;) {
    if (pos >= p.size()) return false;
    unsigned len = static_cast<unsigned char>(p[pos]);
    if ((len & 0xc0) == 0xc0) {
      if (pos + 1 >= p.size() || ++jumps > 127) return false;
      size_t target = static_cast<size_t>((len & 0x3f) << 8) | static_cast<unsigned char>(p[pos + 1]);
      if (!jumped) at = pos + 2;
      jumped = true;
      if (target >= pos) return false;  // only backwards
      pos = target;
      continue;
    }
    if ((len & 0xc0) != 0) return false;
    ++pos;
    if (len == 0) break;
    if (pos + len > p.size() || (octets += len + 1) > 255) return false;
    if (!out.empty()) out += '.';
    for (char c : p.substr(pos, len))  // or two names would be one to a cache
      if (c == '.' || c == '\\') out += c == '.' ? "\\d" : "\\b";
      else out += c;
    pos += len;
  }
  if (!jumped) at = pos;
  return true;
}

// Where the data of a record has names that may point into its packet (RFC 3597, 4): `count` of them, `after` bytes in.
struct NamesInData {
  size_t after = 0, count = 0;
};
NamesInData names_in(uint16_t type) {
  switch (type) {
    case kNs:
    case 3:
    case 4:
    case kCname:
    case 7:
    case 8:
    case 9:
    case kPtr:
    case 39:
      return {0, 1};
    case kSoa:
    case 14:
    case 17:
      return {0, 2};
    case 15:
    case 18:
    case 21:  // MX and its like
      return {2, 1};
    case kSrv:
      return {6, 1};
    default:
      return {};
  }
}

bool read_record(std::string_view p, size_t& at, Record& r) {
  if (!read_name(p, at, r.name) || at + 10 > p.size()) return false;
  r.type = get16(p, at);
  r.ttl_s = static_cast<uint32_t>(get16(p, at + 4)) << 16 | get16(p, at + 6);
  const size_t end = at + 10 + get16(p, at + 8);
  const NamesInData names = names_in(r.type);
  at += 10;
  if (end > p.size() || at + names.after > end) return false;
  r.data = p.substr(at, names.after);
  at += names.after;
  for (size_t i = 0; i < names.count; ++i) {
    std::string name;
    if (!read_name(p, at, name) || at > end) return false;
    r.data += encode_name(name);
  }
  r.data += p.substr(at, end - at);
  at = end;
  return (r.type != kA || r.data.size() == 4) && (r.type != kAaaa || r.data.size() == 16);
}

// Writes names as pointers to where they have been before: many clients take only 512 bytes.
class Compressor {
 public:
  // `wire` begins with a name; how long that is.
  size_t put_name(std::string& out, std::string_view wire) {
    const auto label = [&](size_t at) { return size_t{1} + static_cast<unsigned char>(wire[at]); };
    size_t end = 0;
    while (end < wire.size() && wire[end] != 0) end += label(end);
    for (size_t at = 0; at < end; at += label(at)) {
      const auto [known, fresh] = seen_.emplace(to_lower(wire.substr(at, end - at)), out.size());
      if (!fresh && known->second < 0x4000) {
        put16(out, static_cast<uint16_t>(0xc000 | known->second));
        return end + 1;
      }
      out += wire.substr(at, label(at));
    }
    out += '\0';
    return std::min(end + 1, wire.size());
  }

  void put_record(std::string& out, const Record& r) {
    put_name(out, encode_name(r.name));
    put16(out, r.type);
    put16(out, 1);
    put32(out, r.ttl_s);
    put16(out, 0);
    const size_t begin = out.size();
    const NamesInData names = r.type <= 15 ? names_in(r.type) : NamesInData();  // only those of RFC 1035
    std::string_view data = r.data;
    out += data.substr(0, names.after);
    data.remove_prefix(std::min(names.after, data.size()));
    for (size_t i = 0; i < names.count; ++i) data.remove_prefix(put_name(out, data));
    out += data;
    out[begin - 2] = static_cast<char>((out.size() - begin) >> 8);
    out[begin - 1] = static_cast<char>((out.size() - begin) & 0xff);
  }

 private:
  std::map<std::string, size_t> seen_;
};

}  // namespace

std::string encode_name(std::string_view name) {
  std::string out;
  if (!name.empty() && name.back() == '.') name.remove_suffix(1);
  if (!name.empty())
    for (auto label : split(name, '.')) {
      std::string octets;
      for (size_t i = 0; i < label.size(); ++i)
        octets += label[i] != '\\' || i + 1 == label.size() ? label[i] : label[++i] == 'd' ? '.' : '\\';
      if (octets.empty() || octets.size() > 63) return {};
      out += static_cast<char>(octets.size());
      out += octets;
    }
  out += '\0';
  return out.size() > 255 ? std::string() : out;
}

std::string with_length(std::string_view packet) {
  std::string out;
  put16(out, static_cast<uint16_t>(packet.size()));
  return out.append(packet);
}

std::optional<std::string_view> take_with_length(std::string_view& stream) {
  if (stream.size() < 2 || stream.size() - 2 < get16(stream, 0)) return std::nullopt;
  const std::string_view packet = stream.substr(2, get16(stream, 0));
  stream.remove_prefix(2 + packet.size());
  return packet;
}

std::optional<ParsedQuery> parse_query(std::string_view p) {
  if (p.size() < 12) return std::nullopt;
  uint16_t flags = get16(p, 2);
  if (flags & 0x8000) return std::nullopt;  // a response
  ParsedQuery out;
  Query& q = out.query;
  q.id = get16(p, 0);
  q.opcode = static_cast<uint8_t>((flags >> 11) & 15);
  q.recursion_desired = (flags & 0x0100) != 0;
  q.checking_disabled = (flags & 0x0010) != 0;
  auto fail = [&](Rcode r) {
    out.error = r;
    return out;
  };
  if (q.opcode != 0) return fail(kNotImp);
  if (get16(p, 4) != 1) return fail(kFormErr);
  size_t at = 12;
  if (!read_name(p, at, q.raw_name) || at + 4 > p.size()) return fail(kFormErr);
  q.question.name = to_lower(q.raw_name);
  q.question.type = get16(p, at);
  q.question.cls = get16(p, at + 2);
  at += 4;
  unsigned skip = get16(p, 6) + get16(p, 8), extra = get16(p, 10);
  if (skip > 0) return fail(kFormErr);
  for (unsigned i = 0; i < extra && i < 16; ++i) {
    std::string name;
    if (!read_name(p, at, name) || at + 10 > p.size()) return fail(kFormErr);
    uint16_t type = get16(p, at), cls = get16(p, at + 2), len = get16(p, at + 8);
    const uint16_t version = get16(p, at + 4) & 0xff, more_flags = get16(p, at + 6);
    at += 10;
    if (at + len > p.size()) return fail(kFormErr);
    at += len;
    if (type != kOpt) continue;
    q.edns_payload = cls;
    q.dnssec_ok = (more_flags & 0x8000) != 0;
    if (version != 0) return fail(kBadVers);
  }
  return out;
}

std::string write_query(const Query& q, std::string_view name) {
  std::string out;
  put16(out, 0);
  put16(out, (q.recursion_desired ? 0x0100 : 0) | (q.checking_disabled ? 0x0010 : 0));
  put16(out, 1);
  put16(out, 0);
  put16(out, 0);
  put16(out, q.edns_payload ? 1 : 0);
  out += encode_name(name);
  put16(out, q.question.type);
  put16(out, q.question.cls);
  if (q.edns_payload) {
    out += '\0';
    put16(out, kOpt);
    put16(out, *q.edns_payload);
    put32(out, q.dnssec_ok ? 0x8000 : 0);
    put16(out, 0);
  }
  return out;
}

std::optional<Response> parse_response(std::string_view p) {
  if (p.size() < 12 || (get16(p, 2) & 0x8000) == 0 || get16(p, 4) > 1) return std::nullopt;
  const uint16_t flags = get16(p, 2);
  Response out;
  out.id = get16(p, 0);
  out.rcode = static_cast<Rcode>(flags & 15);
  out.authoritative = false;
  out.truncated = (flags & 0x0200) != 0;
  out.authentic = (flags & 0x0020) != 0;
  size_t at = 12, bytes = 0;
  if (get16(p, 4) == 1) {
    if (!read_name(p, at, out.question.name) || at + 4 > p.size()) return std::nullopt;
    out.question = {to_lower(out.question.name), get16(p, at), get16(p, at + 2)};
    at += 4;
  }
  if (out.truncated) return out;
  size_t count_at = 4;
  for (std::vector<Record>* section : {&out.answers, &out.authority, &out.additional})
    for (unsigned i = get16(p, count_at += 2); i > 0; --i) {
      Record r;
      // Pointers could make megabytes of it.
      if (!read_record(p, at, r) || (bytes += r.name.size() + r.data.size()) > (256 << 10)) return std::nullopt;
      if (r.type == kOpt && r.ttl_s >> 24 != 0) out.rcode = kServFail;  // an extended code: none is a success
      if (r.ttl_s >> 31 != 0) r.ttl_s = 0;
      if (r.type != kOpt) section->push_back(std::move(r));
    }
  return out;
}

Record a_record(std::string name, std::string_view ip, uint32_t ttl_s) {
  auto address = IpAddress::parse(ip);
  if (!address) return {};
  return {std::move(name), address->is_v4() ? kA : kAaaa, ttl_s, address->bytes()};
}

Record name_record(std::string name, uint16_t type, std::string_view target, uint32_t ttl_s) {
  return {std::move(name), type, ttl_s, encode_name(target)};
}

Record srv_record(std::string name, uint16_t priority, uint16_t weight, uint16_t port, std::string_view target,
                  uint32_t ttl_s) {
  std::string data;
  put16(data, priority);
  put16(data, weight);
  put16(data, port);
  data += encode_name(target);
  return {std::move(name), kSrv, ttl_s, std::move(data)};
}

Record txt_record(std::string name, std::string_view text, uint32_t ttl_s) {
  std::string data;
  data += static_cast<char>(text.size() > 255 ? 255 : text.size());
  data += text.substr(0, 255);
  return {std::move(name), kTxt, ttl_s, std::move(data)};
}

Record soa_record(std::string zone, uint32_t serial, uint32_t ttl_s) {
  std::string data = encode_name("ns.dns." + zone) + encode_name("hostmaster." + zone);
  put32(data, serial);
  put32(data, 7200);
  put32(data, 1800);
  put32(data, 86400);
  put32(data, ttl_s);
  return {std::move(zone), kSoa, ttl_s, std::move(data)};
}

std::string write_answer(const Query& q, const Answer& a, size_t limit) {
  std::string out;
  put16(out, q.id);
  uint16_t flags = static_cast<uint16_t>(0x8000 | (q.opcode << 11) | (a.authoritative ? 0x0400 : 0) |
                                         (q.recursion_desired ? 0x0100 : 0) | 0x0080 | (a.authentic ? 0x0020 : 0) |
                                         (q.checking_disabled ? 0x0010 : 0) | (a.rcode & 15));
  put16(out, flags);
  std::string name = encode_name(q.raw_name);
  const bool echo = !name.empty() && (a.rcode != kFormErr);
  put16(out, echo ? 1 : 0);
  put16(out, 0);
  put16(out, 0);
  put16(out, 0);
  Compressor names;
  if (echo) {
    names.put_name(out, name);
    put16(out, q.question.type);
    put16(out, q.question.cls);
  }
  const size_t opt_size = q.edns_payload ? 11 : 0;
  bool truncated = false;
  uint16_t counts[3] = {0, 0, 0};
  const std::vector<Record>* sections[3] = {&a.answers, &a.authority, &a.additional};
  for (int s = 0; s < 3 && !truncated; ++s)
    for (const Record& r : *sections[s]) {
      size_t before = out.size();
      names.put_record(out, r);
      if (out.size() + opt_size > limit) {
        out.resize(before);
        truncated = s < 2;
        break;
      }
      ++counts[s];
    }
  if (opt_size > 0) {
    out += '\0';
    put16(out, kOpt);
    put16(out, 1232);
    put32(out, static_cast<uint32_t>(a.rcode >> 4) << 24 | (q.dnssec_ok ? 0x8000 : 0));
    put16(out, 0);
    ++counts[2];
  }
  for (int s = 0; s < 3; ++s) {
    out[6 + 2 * static_cast<size_t>(s)] = static_cast<char>(counts[s] >> 8);
    out[7 + 2 * static_cast<size_t>(s)] = static_cast<char>(counts[s] & 0xff);
  }
  if (truncated) out[2] = static_cast<char>(static_cast<unsigned char>(out[2]) | 0x02);
  return out;
}

}  // namespace skerry::dns
