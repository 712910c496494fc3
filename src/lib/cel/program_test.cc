#include "lib/cel/program.h"

#include <doctest/doctest.h>

#include "lib/cel/authorizer.h"

using namespace skerry;
using namespace skerry::cel;

namespace {

// What the expression is worth, as messages show it; "error: ..." if that is one, and what compiling said if it said
// something.
std::string run(const std::string& expression, const Environment& environment = {}, std::vector<Value> variables = {},
                Authorizer* authorizer = nullptr) {
  auto program = Program::compile(expression, environment);
  if (!program) return program.error().message;
  Evaluation e({}, authorizer);
  Value result = program->run(e, variables);
  return result.is_error() ? "error: " + std::string(result.text()) : display(e, result);
}

struct Case {
  std::string expression, result;
};
void check_all(std::initializer_list<Case> cases) {
  for (const Case& c : cases) {
    CAPTURE(c.expression);
    CHECK(run(c.expression) == c.result);
  }
}

// What an API schema would declare.
TypeRef object_type() {
  const TypeRef text = simple(Kind::kString), number = simple(Kind::kInt);
  auto merged = [](const TypeRef& element, Merge merge, std::vector<std::string> keys) {
    auto out = std::make_shared<Type>(*list_of(element));
    out->merge = merge;
    out->merge_keys = std::move(keys);
    return out;
  };
  return object(
      "self",
      {{"replicas", "replicas", number},
       {"maxReplicas", "maxReplicas", number},
       {"ratio", "ratio", simple(Kind::kDouble)},
       {"name", "name", text},
       {"since", "since", simple(Kind::kTimestamp)},
       {"key", "key", simple(Kind::kBytes)},
       {"port", "port", simple(Kind::kDyn)},
       {"pod__dash__cidr", "pod-cidr", text},
       {"labels", "labels", map_of(text, text)},
       {"zones", "zones", merged(text, Merge::kSet, {})},
       {"ports", "ports",
        merged(object("self.ports", {{"name", "name", text}, {"port", "port", number}}), Merge::kMap, {"name"})}});
}
const Json kObject =
    Json::parse(R"({"replicas": 3, "maxReplicas": 5, "ratio": 2, "name": "web", "since": "2026-01-02T03:04:05Z",
  "key": "aGk=", "port": "http", "pod-cidr": "10.0.0.0/8", "labels": {"app.io/x": "y"}, "zones": ["a", "b"],
  "ports": [{"name": "http", "port": 80}, {"name": "dns", "port": 53}]})");

std::string on_object(const std::string& expression) {
  static const TypeRef type = object_type();
  Evaluation e;
  return run(expression, {{{"self", type}}}, {Value::json(e, kObject, type.get())});
}

}  // namespace

TEST_CASE("cel: a stored list can be read after its schema has become that of an object") {
  const TypeRef type = object_type();
  const Json stored = Json::array({7});
  Evaluation e;
  CHECK(run("dyn(self)[0]", {{{"self", type}}}, {Value::json(e, stored, type.get())}) == "7");
}

TEST_CASE("cel: an unchecked call with the wrong number of arguments fails when it is evaluated") {
  for (const char* call : {"or()", "optional.none().or()", "optional.none().orValue()", "findAll('a')", "matches('a')",
                           "duration('1s', 2)", "timestamp('a', 'b')"}) {
    CAPTURE(call);
    CHECK(run(call, {.unchecked = true}) == "error: no such overload");
    CHECK(run(std::string(call) + " || true", {.unchecked = true}) == "true");
  }
}

TEST_CASE("cel: faults are told as cel-go tells them") {
  check_all({
      {"1 + x", "ERROR: <input>:1:5: undeclared reference to 'x' (in container '')\n | 1 + x\n | ....^"},
      {"'ü' + x", "ERROR: <input>:1:7: undeclared reference to 'x' (in container '')\n | 'ü' + x\n | .．....^"},
      {"1 +\n  'a'",
       "ERROR: <input>:1:3: found no matching overload for '_+_' applied to '(int, string)'\n | 1 +\n | ..^"},
      {"'a'.foo(1)", "ERROR: <input>:1:8: undeclared reference to 'foo' (in container '')\n | 'a'.foo(1)\n | .......^"},
      {"'a'.startsWith(1)",
       "ERROR: <input>:1:15: found no matching overload for 'startsWith' applied to 'string.(int)'\n"
       " | 'a'.startsWith(1)\n | ..............^"},
      {"1 +",
       "ERROR: <input>:1:4: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', "
       "'false', "
       "'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}\n | 1 +\n | ...^"},
      {"1 2", "ERROR: <input>:1:3: Syntax error: extraneous input '2' expecting <EOF>\n | 1 2\n | ..^"},
      {"1 $", "ERROR: <input>:1:3: Syntax error: token recognition error at: '$'\n | 1 $\n | ..^"},
      {"[1].map(1, x)", "ERROR: <input>:1:9: argument is not an identifier\n | [1].map(1, x)\n | ........^"},
      {"[1, 'a']", "ERROR: <input>:1:5: expected type 'int' but found 'string'\n | [1, 'a']\n | ....^"},
      {"duration('x') == null",
       "ERROR: <input>:1:10: invalid duration argument\n | duration('x') == null\n | .........^"},
      {"1.all(x, true)",
       "ERROR: <input>:1:1: expression of type 'int' cannot be range of a comprehension (must be list, map, or "
       "dynamic)\n"
       " | 1.all(x, true)\n | ^"},
  });
}

TEST_CASE("cel: objects are seen through their schema") {
  const Case cases[] = {
      {"self.replicas <= self.maxReplicas", "true"},
      {"self.ratio / 4.0", "0.5"},  // a whole number in JSON, a double by its schema
      {"self.since.getFullYear()", "2026"},
      {"self.since - timestamp('2026-01-02T03:04:00Z')", "5s"},
      {"self.key == b'hi'", "true"},
      {"type(self.port) == string ? self.port : 'number'", "http"},
      {"self.pod__dash__cidr", "10.0.0.0/8"},
      {"self.labels['app.io/x']", "y"},
      {"self.labels.missing", "error: no such key: missing"},
      {"has(self.labels.missing) || has(self.name)", "true"},
      {"self.?labels[?'none'].orValue('-')", "-"},
      {"self.zones == ['b', 'a']", "true"},
      {"self.zones + ['b', 'c']", "[a, b, c]"},
      {"(self.ports + self.ports).size()", "2"},
      {"self.ports.map(p, p.port)", "[80, 53]"},
      {"self.ports.exists_one(p, p.name == 'dns')", "true"},
      {"self.ports.transformMapEntry(i, p, {p.name: i})['dns']", "1"},
      {"self.none", "ERROR: <input>:1:5: undefined field 'none'\n | self.none\n | ....^"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.expression);
    CHECK(on_object(c.expression) == c.result);
  }
}

TEST_CASE("cel: Kubernetes' functions") {
  check_all({
      {"[1, 2, 2].isSorted() && ![2.0, 1.0].isSorted()", "true"},
      {"[duration('1m'), duration('1s')].sum()", "61s"},
      {"[].min()", "error: min called on empty list"},
      {"['a', 'b', 'b'].lastIndexOf('b')", "2"},
      {"[3, 1, 2].sort().reverse()", "[3, 2, 1]"},
      {"['ccc', 'a', 'bb'].sortBy(x, x.size())", "[a, bb, ccc]"},
      {"[[1], [2, 3]].flatten().slice(1, 3)", "[2, 3]"},
      {"lists.range(3).distinct()", "[0, 1, 2]"},
      {"sets.equivalent([1, 2], [2, 1, 1]) && sets.intersects([1], [1, 2]) && !sets.contains([1], [2])", "true"},
      {"'shop-17b'.find('[0-9]+')", "17"},
      {"'80,443'.findAll('[0-9]+', 1)", "[80]"},
      {"'80,443'.findAll('http')", "[]"},
      {"url('ftp://anna:pw@shop.test:21/in?v=1&v=2#top').getHost()", "shop.test:21"},
      {"url('http://[fd00::7]:81').getHostname() + ' ' + url('http://[fd00::7]:81').getPort()", "fd00::7 81"},
      {"url('https://shop.test/price list').getEscapedPath()", "/price%20list"},
      {"url('https://shop.test/?id=x&id=y&sort=up').getQuery()", "{id: [x, y], sort: [up]}"},
      {"isURL('../till') || isURL('http://shop:x:y/') || !isURL('/till')", "false"},
      {"isURL('http://shop#top') || isURL('http://shop:80#top') || !isURL('http://shop/#top')", "false"},
      {"url('../x')", "error: URL parse error during conversion from string: parse \"../x\": invalid URI for request"},
      {"quantity('2Ki').add(2).sub(quantity('3k')).sub(-1000) == quantity('50')", "true"},
      {"quantity('750k').compareTo(quantity('0.75M'))", "0"},
      {"quantity('123456789012345678901234567890T').isInteger()", "false"},
      {"isQuantity('2.5Mi') && !isQuantity('64K')", "true"},
      {"quantity('1500m').asInteger()", "error: cannot convert value to integer"},
      {"ip('fd00::7').family() == 6 && ip('127.0.0.53').isLoopback() && ip('10.42.0.9').isGlobalUnicast()", "true"},
      {"isIP('::ffff:10.42.0.9') || isIP('10.42.0.256') || isIP('010.42.0.9')", "false"},
      {"ip.isCanonical('FD00::7A')", "false"},
      {"cidr('10.42.0.0/16').containsCIDR('10.42.3.0/24') && cidr('10.0.0.0/8').containsIP(ip('10.1.1.1'))", "true"},
      {"string(cidr('10.42.3.9/24').masked()) + ' ' + string(cidr('fd00::7/128').ip())", "10.42.3.0/24 fd00::7"},
      {"isCIDR('10.42.0.0/33')", "false"},
      {"semver('1.2.3').isLessThan(semver('1.10.0')) && semver('1.0.0-rc.1').isLessThan(semver('1.0.0'))", "true"},
      {"semver('v3.4', true).major() == 3 && !isSemver('v3.4') && isSemver('03.04.05', true)", "true"},
      {"format.dns1123Label().validate('my-name').hasValue()", "false"},
      {"format.uuid().validate('x').value()", "[does not match the UUID format]"},
      {"format.named('byte').value() == format.byte() && !format.named('x').hasValue()", "true"},
      {"'%d %s %f %s %s'.format([17, 'till', 2.5, duration('2m'), timestamp('2026-03-04T05:06:07.000Z')])",
       "17 till 2.500000 120s 2026-03-04T05:06:07Z"},
      {"'%e %b %x'.format([3.14, 5, 255])", "3.140000×10⁰⁰ 101 ff"},
      {"jsonpatch.escapeKey('skerry.io/a~b')", "skerry.io~1a~0b"},
      {"'shop'.charAt(1) + 'NodePort'.lowerAscii() + 'a,b'.split(',')[1]", "hnodeportb"},
      {"'web-web'.replace('web', 'db', 1)", "db-web"},
      {"[1, 2, 3].transformList(i, v, i > 0, v * i)", "[2, 6]"},
      {"{'a': 1}.all(k, v, k == 'a' && v == 1)", "true"},
      {"[optional.of(1), optional.none()].unwrapOpt()", "[1]"},
      {"optional.of(2).optMap(x, x * 2).value()", "4"},
  });
}

TEST_CASE("cel: objects for mutations") {
  Environment environment;
  environment.find_type = find_mutation_type;
  auto program =
      Program::compile("[JSONPatch{op: 'add', path: '/a', value: Object.spec{replicas: 1 + 2}}]", environment);
  REQUIRE(program);
  Evaluation e;
  CHECK(*to_json(e, program->run(e, {})) == Json::parse(R"([{"op": "add", "path": "/a", "value": {"replicas": 3}}])"));
  CHECK(run("JSONPatch{opp: 'add'}", environment).starts_with("ERROR: <input>:1:16: undefined field 'opp'"));
}

TEST_CASE("cel: the authorizer is asked for what was said") {
  struct Recorder : Authorizer {
    AuthorizationAnswer authorize(const AuthorizationQuery& q) override {
      return {q.verb == "get" && q.resource == "pods" && q.namespace_ == "default" && q.service_account == "sa",
              "because", ""};
    }
  } authorizer;
  Evaluation e;
  Environment environment{{{"authorizer", authorizer_type()}}};
  auto ask = [&](const std::string& expression) {
    return run(expression, environment, {authorizer_value(e)}, &authorizer);
  };
  CHECK(ask("authorizer.serviceAccount('ns', "
            "'sa').group('').resource('pods').namespace('default').check('get').allowed()") == "true");
  CHECK(ask("authorizer.group('').resource('pods').check('get').reason()") == "because");
  CHECK(ask("authorizer.path('').check('get').allowed()") == "error: path must not be empty");
  // Two checks are all that the costs of one call allow.
  std::string check = "authorizer.path('/x').check('get').allowed()";
  CHECK(ask(check + " || " + check + " || " + check) == "error: operation cancelled: actual cost limit exceeded");
}

TEST_CASE("cel: nothing runs away") {
  std::string nested = "[0,1,2,3,4,5,6,7,8,9]", loops = "true";
  for (char c = 'a'; c < 'k'; ++c) loops = nested + ".all(" + c + ", " + loops + ")";
  CHECK(run(loops) == "error: operation cancelled: actual cost limit exceeded");
  // Doubling a text is cheap in units.
  std::string twice = "'0123456789'";
  for (int i = 0; i < 40; ++i) twice = "[" + twice + "].map(x, x + x)[0]";
  CHECK(run(twice).starts_with("error: operation cancelled"));
  CHECK(run(std::string(300, '(') + "1" + std::string(300, ')')) ==
        "ERROR: <input>:-1:0: expression recursion limit exceeded: 250");
  // Long texts cost little in units, too.
  const std::string text(1 << 20, 's');
  for (const char* expression :
       {"lists.range(100000).all(i, self.size() > 0)", "lists.range(100000).all(i, self == self + '')",
        "lists.range(50000).all(i, self in {self: 1})", "self.replace('s', self) == ''",
        "'%s'.format([lists.range(1000).map(i, self)]) == ''", "'%s'.format([lists.range(60000).map(i, 1e308)]) == ''",
        "lists.range(1000).map(i, self).sort() == []"}) {
    auto program = Program::compile(expression, {{{"self", simple(Kind::kString)}}});
    REQUIRE(program);
    Evaluation e({1'000'000, 2'000'000, 16 << 20});
    Value self = Value::string(text);
    CHECK(program->run(e, {&self, 1}).text().starts_with("operation cancelled"));
  }
  std::string sum = "1";
  for (int i = 0; i < 300; ++i) sum += "+1";
  CHECK(run(sum) == "ERROR: <input>:-1:0: max recursion depth exceeded");
  std::string any = "false";
  for (int i = 0; i < 5000; ++i) any += "||false";
  CHECK(run(any) == "false");
  CHECK(run(std::string(100'001, '1')) ==
        "ERROR: <input>:-1:0: expression code point size exceeds limit: size: 100001, limit 100000");
}

TEST_CASE("cel: the file of a time zone is read once, and paid for") {
  const std::string hour = "timestamp('2026-07-01T12:00:00Z').getHours";
  CHECK(run(hour + "('Europe/Berlin')") == "14");
  for (const char* none : {"Europe", "Europe/Nowhere", "../zoneinfo/UTC", "/etc/passwd"})
    CHECK(run(hour + "('" + none + "')") == std::string("error: unknown time zone ") + none);
  auto with_few_steps = [&](const std::string& zones) {
    auto program = Program::compile(zones + ".map(z, " + hour + "(z))", {});
    REQUIRE(program);
    Evaluation e({.steps = 25'000});
    Value result = program->run(e, {});
    return result.is_error() ? std::string(result.text()) : display(e, result);
  };
  CHECK(with_few_steps("['Europe/Berlin', 'Asia/Tokyo', 'Europe/Berlin', 'Asia/Tokyo']") == "[14, 21, 14, 21]");
  CHECK(with_few_steps("['Europe/Berlin', 'Asia/Tokyo', 'Europe/Paris']") == "operation cancelled: too many steps");
}

TEST_CASE("cel: fields are worked out when somebody asks") {
  struct Counting final : LazyObject {
    Value field(Evaluation&, std::string_view name) const override {
      ++asked;
      return name == "bad" ? Value::error("no luck") : Value::integer(7);
    }
    mutable int asked = 0;
  } fields;
  const TypeRef number = simple(Kind::kInt), type = object("variables", {{"bad", "bad", number}, {"n", "n", number}});
  auto ask = [&](const std::string& expression) {
    return run(expression, {{{"variables", type}}}, {Value::lazy(&fields, type.get())});
  };
  CHECK(ask("true || variables.n > 1") == "true");
  CHECK(ask("has(variables.n)") == "true");
  CHECK(fields.asked == 0);
  CHECK(ask("variables.n + 1") == "8");
  CHECK(ask("variables.?n.orValue(1)") == "7");
  CHECK(ask("variables.bad == 1 || true") == "true");
  CHECK(ask("variables.bad == 1") == "error: no luck");
  CHECK(ask("variables.x") == "ERROR: <input>:1:10: undefined field 'x'\n | variables.x\n | .........^");
}
