// What real servers do not send. They are in test/e2e/delivery/gitops/sources_test.py.
#include <doctest/doctest.h>

#include "delivery/source/chart_index.h"
#include "delivery/source/git_objects.h"
#include "delivery/source/spool.h"
#include "delivery/source/ssh_names.h"
#include "delivery/source/web.h"
#include "delivery/source/wire.h"
#include "lib/archive/deflate.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::source {
namespace {

using namespace std::string_literals;

struct Repository {
  ~Repository() { (void)os::remove_tree(folder); }
  static std::string id_of(const std::string& type, const std::string& content) {
    return Hash(EVP_sha1()).add(type + " " + std::to_string(content.size()) + '\0' + content).finish();
  }
  static std::string entry(int type, const std::string& small, const std::string& base = "") {
    return char(type << 4 | small.size()) + base + archive::compress(small, archive::Format::kZlib);
  }
  Status unpack(int count, const std::string& entries) {
    Spool spool(job);
    REQUIRE(spool.add("PACK" + wire_number(2, 4) + wire_number(count, 4) + entries));
    return read_pack(job, spool.fd(), objects);
  }
  std::string add_tree(const std::string& content) {
    REQUIRE(objects.add(GitType::kTree, content));
    return id_of("tree", content);
  }
  char folder[32] = "/tmp/skerry-source-XXXXXX";
  tree::Store store{mkdtemp(folder)};
  Origin origin;
  Memo memo;
  Limits limits{.bounds = {.files = 200, .file_bytes = 1000}};
  Job job{origin, store, memo, limits, MonoTime::max()};
  GitObjects objects{job, 40, {}};
};

TEST_CASE("git: a delta copies and inserts, within its base and its size") {
  CHECK(*apply_delta("hello", "\5\4\x91\1\3\1!", 100) == "ell!");
  for (const std::string& bad :
       {""s, "\4\1\1x"s, "\5\3\x91\3\3"s, "\5\1\2xy"s, "\5\2\1x"s, "\5\1\0"s, "\5\xff\xff\xff\x7f"s})
    CHECK(!apply_delta("hello", bad, 100));
}

TEST_CASE_FIXTURE(Repository, "git: a pack may name a base before it comes, but not be cut or lie") {
  const std::string delta = entry(7, "\5\4\x91\1\3\1!", id_of("blob", "hello")), both = delta + entry(3, "hello");
  CHECK(unpack(1, delta).error().is(Reason::kGone));
  CHECK(!unpack(1, entry(6, "\1\1\1x", "\0"s)));  // its own base
  CHECK(!unpack(1, "\x31" + archive::compress(std::string(100000, 'x'), archive::Format::kZlib)));
  CHECK(unpack(1, "\xbf\xff\xff\x7f").error().is(Reason::kRequestEntityTooLarge));
  for (size_t size = 0; size < both.size(); ++size) CHECK(!unpack(2, both.substr(0, size)));
  REQUIRE(unpack(2, both));
  CHECK(*objects.read(hex_encode(id_of("blob", "ell!")), GitType::kBlob) == "ell!");
}

TEST_CASE_FIXTURE(Repository, "git: trees that lead out, lack a file or multiply are refused") {
  REQUIRE(objects.add(GitType::kBlob, "x"));
  const auto with = [&](const std::string& name, const char* content) {
    return objects.files_of(hex_encode(add_tree("100644 " + name + '\0' + id_of("blob", content))));
  };
  CHECK(with("a", "x"));
  for (const char* name : {"..", "", "a/b", "a\nb"}) CHECK(!with(name, "x"));
  CHECK(with("a", "other").error().is(Reason::kGone));
  std::string id = add_tree("");
  for (int depth = 0; depth < 40; ++depth) id = add_tree("40000 a\0"s + id + "40000 b\0"s + id);
  CHECK(objects.files_of(hex_encode(id)).error().is(Reason::kRequestEntityTooLarge));
}

TEST_CASE_FIXTURE(Repository, "fetch: no URL names a file, a program or an option") {
  for (const char* url : {"/etc", "file:///etc", "git://h/r", "ext::sh -c x", "-oProxyCommand=x:r", "h:-u", "h:a\\b",
                          "ssh://h/a%0a", "http://a\\b/"})
    for (const auto kind : {Origin::Kind::kGit, Origin::Kind::kArchive, Origin::Kind::kOci})
      CHECK_MESSAGE(fetch({.kind = kind, .url = url}, store).error().is(Reason::kBadRequest), std::string(url));
}

TEST_CASE("ssh: a path may have any printable characters, and is quoted as by git") {
  for (const auto& row : {std::pair{"ssh://h/Troms%C3%B8/Shop(EU)", "'/Tromsø/Shop(EU)'"},
                          {"git+ssh://h:2/Tromsø R&D/C#", "'/Tromsø R&D/C#'"},
                          {"git@h:it's $5!", R"('it'\''s $5'\!'')"}}) {
    const auto address = parse_ssh_address(row.first);
    REQUIRE(address);
    CHECK(upload_pack_command(*address) == "git-upload-pack "s + row.second);
  }
}

TEST_CASE("known_hosts: ports, patterns, and keys that are revoked") {
  const char* text =
      "a,b t QQ==\n[a]:2222\tt Qg== note\n*.x,!bad.x t Qw==\n# a t RA==\na t RQ==\n@revoked * t RQ==\n@cert-authority "
      "a t Rg==";
  for (const auto& row : {std::pair{"git@A:r", "A"}, {"ssh://a:2222/r", "B"}, {"good.x:r", "C"}, {"bad.x:r", ""}})
    CHECK(join(known_keys(text, *parse_ssh_address(row.first)), "") == row.second);
}

TEST_CASE("web: where references lead, and who may see credentials") {
  CHECK(resolve_url("https://u:p@h/a/index.yaml?k", "../c.tgz?x=/..") == "https://h/c.tgz?x=/..");
  CHECK(resolve_url("https://h/a", "//o/b") == "https://o/b");
  CHECK(url_to_show("https://u:p@h:1/a?token") == "https://h:1/a");
  CHECK(same_site("https://h/a", "https://H:443/b"));
  CHECK(same_site("http://h/a", "https://h/b"));
  for (const char* other : {"http://h/", "https://h:444/", "https://h@o/", "https://h.o/"})
    CHECK(!same_site("https://h/", other));
}

TEST_CASE("chart index: the highest version in the range, however it is indented and cut") {
  const auto found = [](std::string_view text, const char* range) {
    ChartIndex index("web", *HighestVersion::in(range));
    for (const char& c : text) REQUIRE(index.add({&c, 1}));
    const auto entry = index.finish();
    return !entry ? "error" : *entry ? (*entry)->url : "none";
  };
  const char* helms = R"(apiVersion: v1
entries:
  web:
  - annotations:
      notes: |
        - version: 9.0.0
    dependencies:
    - name: web
      version: 8.0.0
    urls:
    - a
    version: 1.9.0
  - version: 1.10.0
    urls: [b]
  - {version: 2.0.0-rc.1, urls: [c]}
  web2:
  - version: 7.0.0
    urls: [d]
generated: now)";
  CHECK(found(helms, "") == "b");
  CHECK(found(helms, "~1.9") == "a");
  CHECK(found(helms, "2.0.0-rc.1") == "c");
  CHECK(found(helms, ">=3") == "none");
  CHECK(
      found("entries:\r\n    \"web\":\r\n        -\r\n          urls:\r\n            - e\r\n          version: v1.0.0",
            "") == "e");
  CHECK(found(R"({"entries":{"web":[{"version":"1.0.0","urls":["f"]}]}})", "") == "f");
  const std::string json =
      "\xef\xbb\xbf\n"
      R"({"other": {"web": [{"version": "9.0.0", "urls": ["x"]}]}, "entries": {
    "api": [{"version": "8.0.0", "urls": ["x"], "name": "web"}],
    "web": [{"description": "a \"version\": } ] \\", "dependencies": [{"version": "7.0.0"}], "urls": ["g,}", "x"],
             "version" : "1.2.0"}, {}, {"version": "1.1.0", "urls": ["h"], "name": "web"}]}})";
  CHECK(found(json, "") == "g,}");
  CHECK(found(json, "~1.1") == "h");
  CHECK(found(json, ">=2") == "none");
  CHECK(found(json.substr(0, json.size() - 3), "") == "error");
  for (const char* styled :
       {"{apiVersion: v1, entries: {web: [{version: 1.0.0, urls: [i]}]}}",
        "# generated\n---\n{'entries': {'web': [{'version': '1.0.0', 'urls': ['i']}]}}",
        R"({"entries": {"web": [{"version": 1.0.0, "urls": [i]}]}})", "entries: {web: [{version: 1.0.0, urls: [i]}]}",
        "entries:\n  web: [{version: 1.0.0, urls: [i]},\n    {version: 0.9.0, urls: [x]}]",
        "  apiVersion: v1\n  entries:\n    web:\n    - {version: 1.0.0, urls: [i]}",
        "entries:\n  web:\n  - {version: 0.9.0, urls: [x], sources: &u [i]}\n  - version: 1.0.0\n    urls: *u",
        "a: &a {urls: [i]}\nentries:\n  web:\n  - <<: *a\n    version: 1.0.0\n  - {version: 0.9.0, urls: [x]}"}) {
    CAPTURE(std::string(styled));
    CHECK(found(styled, "") == "i");
    CHECK(found(styled, "2.x") == "none");
  }
  CHECK(found("{entries: {web: [{version: 1.0.0, urls: [i]}", "") == "error");
  CHECK(found("<html>", "") == "error");
}

}  // namespace
}  // namespace skerry::source
