#include "kube/api/apply/encoded_fields.h"

#include "lib/json/scan.h"

namespace skerry::api {
namespace {

constexpr std::string_view kSelf = ".";

// The step that a key says; `room` holds it where something in the key is escaped.
std::string_view step_of(std::string_view key, std::string& room) {
  if (key.find('\\') == std::string_view::npos) return key;
  room.clear();
  for (size_t i = 0; i < key.size(); ++i) {
    if (key[i] == '\\' && ++i < key.size() && key[i] != '"' && key[i] != '\\') {  // rare
      auto value = json::parse_json(std::string("\"").append(key).append("\""));
      room = value && value->is_string() ? value->get<std::string>() : std::string(key);
      return room;
    }
    if (i < key.size()) room += key[i];
  }
  return room;
}

// A path that leads to nothing else is a member without being told so.
bool is_member(std::string_view node) {
  json::Members m(node);
  return !m.next() || m.key == kSelf;
}

// Ends an object: the comma behind its last member becomes the bracket.
void close_object(std::string& out) {
  if (out.back() == ',') out.back() = '}';
  else out += '}';
}

void copy_member(const json::Members& m, std::string_view node, std::string& out) {
  out.append(node.substr(m.begin, m.end - m.begin)) += ',';
}

// False: nothing is left, and nothing was written. `root`: its own path is no member.
bool write_without(std::string_view node, const FieldSet& gone, bool root, std::string& out) {
  const bool member = !root && is_member(node) && !gone.member;
  const size_t start = out.size();
  out += '{';
  if (member) out += "\".\":{},";
  const size_t first = out.size();
  std::string room;
  for (json::Members m(node); m.next();) {
    if (m.key == kSelf) continue;
    auto it = gone.below.find(step_of(m.key, room));
    if (it == gone.below.end()) {
      copy_member(m, node, out);
      continue;
    }
    const size_t before = out.size();
    out.append("\"").append(m.key).append("\":");
    if (write_without(m.value, it->second, false, out)) out += ',';
    else out.resize(before);
  }
  if (out.size() == first) {
    out.resize(start);
    if (member) out += "{}";
    return member;
  }
  close_object(out);
  return true;
}

// Both are in order, and so is what is written.
void write_with(std::string_view node, const FieldSet& more, bool root, std::string& out) {
  const bool member = !root && (is_member(node) || more.member);
  out += '{';
  const size_t start = out.size();
  if (member) out += "\".\":{},";
  const size_t first = out.size();
  auto next = more.below.begin();
  auto write_new = [&] {
    append_step(next->first, out);
    out += ':';
    append_fields(next->second, out);
    out += ',';
    ++next;
  };
  std::string room;
  for (json::Members m(node); m.next();) {
    if (m.key == kSelf) continue;
    const std::string_view step = step_of(m.key, room);
    while (next != more.below.end() && next->first < step) write_new();
    if (next == more.below.end() || next->first != step) {
      copy_member(m, node, out);
      continue;
    }
    out.append("\"").append(m.key).append("\":");
    write_with(m.value, next->second, false, out);
    out += ',';
    ++next;
  }
  while (next != more.below.end()) write_new();
  if (out.size() == first) out.resize(start);
  close_object(out);
}

}  // namespace

std::string fields_without(std::string_view fields, const FieldSet& gone) {
  std::string out;
  out.reserve(fields.size());
  write_without(fields, gone, true, out);
  return out;
}

std::string fields_with(std::string_view fields, const FieldSet& more) {
  if (fields.empty()) return more.encode();
  std::string out;
  out.reserve(fields.size() + 256);
  write_with(fields, more, true, out);
  return out;
}

}  // namespace skerry::api
