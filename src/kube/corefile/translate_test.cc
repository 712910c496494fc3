#include "kube/corefile/translate.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::corefile;

namespace {

// "key: line; line; key: line; " of the settings, and then the warnings or the error.
std::string translated(const Json& custom, const Json& own = Json::object()) {
  const auto result = translate(custom, own);
  if (!result) return "error: " + result.error().message;
  std::string text;
  for (const auto& [key, value] : result->data.items()) {
    text += key + ": ";
    for (const std::string_view line : split(value.get_ref<const std::string&>(), '\n'))
      if (!line.empty()) text += std::string(line) + "; ";
  }
  return text + join(result->warnings, " | ");
}

std::string translated_key(const char* key, const char* text) {
  Json custom;
  custom[key] = text;
  return translated(custom);
}

}  // namespace

TEST_CASE("coredns-custom: server blocks become stub domains, hosts and rewrites") {
  const std::pair<const char*, const char*> cases[] = {
      {"# nothing yet", ""},
      {"corp.example:53 {\r\n errors\r\n cache 30\r\n forward . 10.1.0.1 dns://10.1.0.2:5353 {\r\n policy "
       "sequential\r\n }\r\n}",
       "stubDomains: corp.example 10.1.0.1 10.1.0.2:5353; "},
      {"a.example.,\n10.1.0.0/16 { forward . 10.1.0.1 }",
       "stubDomains: 1.10.in-addr.arpa 10.1.0.1; a.example 10.1.0.1; "},
      {"shop {\nhosts {\n192.0.2.1 Till.shop till # ours\nfallthrough\n}\nforward . /etc/resolv.conf\n}",
       "hosts: 192.0.2.1 till.shop; "},
      {"shop {\ntemplate IN A {\nanswer \"{{ .Name }} 60 IN A 192.0.2.1\"\n}\n}",
       "hosts: 192.0.2.1 shop; 192.0.2.1 *.shop; "},
      {"a.old {\nrewrite name regex (.*)\\.old {1}.new\n}", "rewrites: a.old a.new; *.a.old *.a.new; "},
      {"shop:5353 {\nforward . 10.1.0.1\n}",
       "a.server, line 1: \"shop:5353\" is ignored: only zones on port 53 are served"},
      {"shop {\nlog\nforward . 10.1.0.1\n}",
       "stubDomains: shop 10.1.0.1; a.server, line 2: \"log\" has no equivalent and is ignored"},
      {"shop {\nforward . 10.1.0.1\n", "error: a.server, line 1: a { is not closed"},
      {"}", "error: a.server, line 1: a } has no {"},
  };
  for (const auto& [text, expected] : cases) CHECK(translated_key("a.server", text) == expected);
}

TEST_CASE("coredns-custom: overrides apply to all names") {
  const std::pair<const char*, const char*> cases[] = {
      {"forward . 192.0.2.1\nforward corp 192.0.2.2", "stubDomains: corp 192.0.2.2; upstreams: 192.0.2.1; "},
      {"rewrite name a.org b.org\nrewrite stop name exact a.org c.org answer auto", "rewrites: a.org b.org; "},
      {"rewrite name suffix .a.org. .b.org.", "rewrites: *.a.org *.b.org; "},
      {"rewrite name substring a.org b.org", "rewrites: a.org b.org; *.a.org *.b.org; "},
      {R"(rewrite name regex (.*)\.a\.org in.b.org)", "rewrites: *.a.org in.b.org; "},
      {R"(rewrite name regex ^(.*\.)?a\.org\.$ in.b.org)", "rewrites: *.a.org in.b.org; a.org in.b.org; "},
      {R"(rewrite name regex ^(x|y)\.a\.org\.?$ {1}.b.org)", "rewrites: x.a.org x.b.org; y.a.org y.b.org; "},
      {"rewrite stop {\nname regex (.*).a.org {1}.b.org\nanswer name (.*).b.org {1}.a.org\n}",
       "rewrites: *.a.org *.b.org; "},
      {"template IN ANY a.org {\nmatch \"^[^.]+[.]a[.]org[.]$\"\nanswer \"{{.Name}} 5 IN CNAME "
       "in.b.org.\"\nfallthrough\n}",
       "rewrites: _one-label.a.org in.b.org; "},
      {R"(rewrite name regex ^[a-z0-9-]+\.a\.org in.b.org)", "rewrites: _one-label.a.org in.b.org; "},
      {R"(rewrite name regex [a-z0-9-]+\.a\.org in.b.org)", "rewrites: *.a.org in.b.org; "},
      {R"(rewrite name regex ^[a-z.]+\.a\.org in.b.org)", "rewrites: *.a.org in.b.org; "},
      {R"(rewrite name regex ^([a-z]+\.)+a\.org in.b.org)", "rewrites: *.a.org in.b.org; "},
  };
  for (const auto& [text, expected] : cases) CHECK(translated_key("a.override", text) == expected);
}

TEST_CASE("coredns-custom: what has no equivalent is a warning and changes nothing") {
  for (const char* text :
       {"log", "forward . tls://192.0.2.1", "rewrite type ANY HINFO", "rewrite name prefix a b",
        R"(rewrite name regex (.*)-(x)\.org {1}.{2}.net)", R"(rewrite name regex (.*)\.org a-{1}.net)",
        R"(rewrite name regex (.*)\.org {1}.in.org)", "template ANY AAAA {\nrcode NOERROR\n}",
        "template IN A org {\nanswer \"{{ .Name }} 60 IN A 10.0.0.{{ .Group.a }}\"\n}", "hosts /etc/hosts",
        "hosts {\nnowhere a.org\n}"}) {
    CAPTURE(text);
    CHECK(translated_key("a.override", text).starts_with("a.override, line 1: "));
  }
  CHECK(translated_key("Corefile", "log") == "Corefile is ignored: a key must end in .server or .override");
}

TEST_CASE("coredns-custom: a zone file in another key is served") {
  Json custom;
  custom["a.server"] = "shop {\nfile /etc/coredns/custom/shop.db\n}";
  custom["shop.db"] =
      "$TTL 1h\n@ IN SOA ns admin (\n 1 ; serial\n 2 3 4 5 )\n  IN NS ns\n  IN A 192.0.2.1\n"
      "*.tills 60 IN AAAA 2001:db8::1\nwww CNAME @\n$ORIGIN back.shop.\ndb IN A 192.0.2.2\n@ MX 10 mail\n";
  CHECK(translated(custom) ==
        "hosts: 192.0.2.1 shop; 2001:db8::1 *.tills.shop; 192.0.2.2 db.back.shop; rewrites: www.shop shop; a.server, "
        "line 2: /etc/coredns/custom/shop.db: \"mx\" is ignored: only A, AAAA and CNAME are supported");
}

TEST_CASE("coredns-custom: skerry-dns takes precedence") {
  Json custom, own;
  custom["a.override"] = "forward . 192.0.2.1\nrewrite name a b\nrewrite name c d";
  own["rewrites"] = "a x";
  own["upstreams"] = "192.0.2.9";
  CHECK(translated(custom, own) == "rewrites: a x; c d; upstreams: 192.0.2.9; ");
}
