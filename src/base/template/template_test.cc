#include "base/template/template.h"

#include <doctest/doctest.h>

#include "base/template/functions.h"

namespace panal {

static const Json& data() {
  static const Json kData =
      parse_json(
          R"({"Name": "web", "Labels": {"a.b": "x", "tier": "front"}, "Empty": {}, "Count": 3, "Half": 0.5,
    "On": true, "List": ["one", "two", "three"], "Deep": {"Er": {"Still": "here"}}, "Nil": null, "Big": 12345678901})")
          .value();
  return kData;
}

static std::string run(const std::string& text) {
  const TemplateFunctions functions = {{"join", [](const std::vector<Json>& a) -> Result<Json> {
                                          std::string out;
                                          for (size_t i = 1; i < a.size(); ++i)
                                            out += (i > 1 ? str(a[0]) : "") + str(a[i]);
                                          return Json(std::string_view(out));
                                        }}};
  const auto parsed = Template::parse("t", text, functions);
  if (!parsed) return parsed.error().message;
  const auto out = parsed->run(data());
  return out ? *out : out.error().message;
}

TEST_CASE("a list separates empty strings like other items") {
  CHECK(format_template_value(JsonArray{"", "a", ""}) == "[ a ]");
  CHECK(format_template_value(JsonArray{}) == "[]");
}

TEST_CASE("template output matches Go's") {
  const std::pair<const char*, const char*> cases[] = {
      {"", ""},
      {"plain } } text { {", "plain } } text { {"},
      {"{{.Name}}-{{  .Count  }}/{{.Half}} {{.On}} {{.Big}}", "web-3/0.5 true 12345678901"},
      {"{{.Nil}}", "<no value>"},
      {"{{.Labels}} {{.List}}", "map[a.b:x tier:front] [one two three]"},
      {"{{index .Labels \"a.b\"}}{{index .Labels `tier`}}{{index .Labels \"none\"}}|{{index .List 1}}",
       "xfront|two"},
      {"{{.Deep.Er.Still}} {{(index .Deep \"Er\").Still}} {{$.Name}}", "here here web"},
      {"a {{- .Name -}} b", "awebb"},
      {"a{{/* nothing\n */}}b {{- /* nothing */ -}} c", "abc"},
      {"{{if .On}}yes{{else}}no{{end}}{{if .Empty}}yes{{else if eq .Count 3}}three{{else}}no{{end}}",
       "yesthree"},
      {"{{with .Deep.Er}}{{.Still}}{{end}}{{with .Nil}}x{{else}}{{.Name}}{{end}}", "hereweb"},
      {"{{range .List}}<{{.}}>{{end}}{{range $i, $w := .List}}{{$i}}{{$w}},{{end}}",
       "<one><two><three>0one,1two,2three,"},
      {"{{range $k, $v := .Labels}}{{$k}}={{$v}};{{end}}{{range .Empty}}x{{else}}none{{end}}",
       "a.b=x;tier=front;none"},
      {"{{range .List}}{{if eq . \"two\"}}{{continue}}{{end}}{{.}}{{end}}{{range .List}}{{break}}{{end}}",
       "onethree"},
      {"{{$x := 1}}{{range .List}}{{$x = .}}{{end}}{{$x}}{{with $x := 5}}{{$x}}{{end}}{{$x}}", "three5three"},
      {"{{.Name | printf \"%s-%03d|%-5s|%5s|%q\" \"a\" 7 \"b\" \"c\"}}", "a-007|b    |    c|\"web\""},
      {"{{printf \"%d%%\" 5}} {{printf \"%d\" \"x\"}} {{printf \"%s\"}} {{printf \"\" 1}}",
       "5% %!d(string=x) %!s(MISSING) %!(EXTRA int=1)"},
      {"{{printf \"%x %X %.2f %v %t\" 255 \"ab\" 1.239 .List true}}", "ff 6162 1.24 [one two three] true"},
      {"{{len .List}}{{len .Name}}{{slice .Name 1}}{{slice .List 0 1}}{{not .On}}", "33eb[one]false"},
      {"{{and .On .Name}} {{or .Empty .Name}} {{and .Empty .Missing}} {{or 0 \"\" 7}}", "web web map[] 7"},
      {"{{eq .Name \"x\" \"web\"}}{{ne 1 2}}{{lt 1 2}}{{le 2 2}}{{gt 1 2}}{{ge \"b\" \"a\"}}",
       "truetruetruetruefalsetrue"},
      {"{{join \"/\" .Name \"x\"}} {{print 1 2 \"a\" 3}} {{html \"<a>\"}} {{urlquery \"a b\"}}",
       "web/x 1 2a3 &lt;a&gt; a+b"},
      {"{{define \"row\"}}<{{.}}{{$}}>{{end}}{{range .List}}{{template \"row\" .}}{{end}}{{template "
       "\"row\"}}",
       "<oneone><twotwo><threethree><<no value><no value>>"},
      {"{{block \"part\" .Deep.Er}}{{.Still}}{{end}}{{template \"part\" .Deep.Er}}", "herehere"},
      {"{{\"\\u00e9\\x41\\101\\n\"}}{{'a'}} {{-5}} {{0x10}} {{1e3}}",
       "\xc3\xa9"
       "AA\n97 -5 16 1000"},
  };
  for (const auto& [text, expected] : cases) CHECK_MESSAGE(run(text) == expected, std::string(text));
}

TEST_CASE("template errors report the position and the cause") {
  const std::pair<const char*, const char*> cases[] = {
      {"a\n{{.Name", "template: t:2: unclosed action"},
      {"{{}}", "template: t:1: missing value for command"},
      {"{{fly .Name}}", "template: t:1: function \"fly\" not defined"},
      {"{{$x}}", "template: t:1: undefined variable \"$x\""},
      {"{{if .On}}x", "template: t:1: unexpected EOF"},
      {"x{{end}}", "template: t:1: unexpected {{end}}"},
      {"{{break}}", "template: t:1: {{break}} outside {{range}}"},
      {"{{\"open}}", "template: t:1: unterminated quoted string"},
      {"{{(.Name}}", "template: t:1: unclosed left paren"},
      {"{{.Name)}}", "template: t:1: unexpected \")\" in operand"},
      {"{{.Name | 5}}", "template: t:1: non executable command in pipeline stage 2"},
      {"{{template \"x\"}}",
       "template: t:1:11: executing \"t\" at <{{template \"x\"}}>: template \"x\" not defined"},
      {"{{template x}}", "template: t:1: missing name in {{template}}"},
      {"{{if .On}}{{define \"x\"}}{{end}}{{end}}", "template: t:1: unexpected {{define}}"},
      {"{{$v := 1}}{{define \"x\"}}{{$v}}{{end}}", "template: t:1: undefined variable \"$v\""},
      {"{{define \"x\"}}{{template \"x\"}}{{end}}{{template \"x\"}}",
       "template: t:1:25: executing \"t\" at <{{template \"x\"}}>: exceeded maximum template depth"},
      {"{{/* open", "template: t:1: unclosed comment"},
      {"\n{{.Missing}}", "template: t:2:2: executing \"t\" at <.Missing>: can't evaluate field Missing"},
      {"{{.Name.Missing}}",
       "template: t:1:7: executing \"t\" at <.Name.Missing>: can't evaluate field Missing"},
      {"{{index .List 9}}",
       "template: t:1:2: executing \"t\" at <index .List 9>: error calling index: index out of range: 9"},
      {"{{.Name 1}}",
       "template: t:1:2: executing \"t\" at <.Name>: can't give argument to non-function .Name"},
  };
  for (const auto& [text, expected] : cases) CHECK_MESSAGE(run(text) == expected, std::string(text));
}

TEST_CASE("a variable that only a skipped branch declares is an error") {
  for (const char* text :
       {"{{if false}}{{$x := 1}}{{else}}{{$x}}{{end}}", "{{with false}}{{$x := 1}}{{else}}{{$x.A}}{{end}}",
        "{{if false}}{{$x := 1}}{{else if $x}}{{end}}"})
    CHECK_MESSAGE(run(text).ends_with("undefined variable: $x"), std::string(text));
}

TEST_CASE("missing fields are reported as in Go for structs and maps") {
  JsonObject state{{kTemplateRecord, true}, {"Status", "up"}, {"Code", 0}, {"Health", nullptr}};
  const Json record =
      JsonObject{{kTemplateRecord, true}, {"State", state}, {"Labels", JsonObject{{"a", "b"}}}};
  const auto render = [&](const char* text, TemplateOptions::MissingField missing) {
    const TemplateFunctions functions = {
        {".Label", [](const std::vector<Json>& a) -> Result<Json> {
           const Json* found = a[0].as_object().at("Labels").as_object().if_contains(str(a[1]));
           return found ? *found : Json("");
         }}};
    const auto out = Template::parse("", text, functions).value().run(record, {missing, "*box"});
    return out ? *out : out.error().message;
  };
  using enum TemplateOptions::MissingField;
  CHECK(render("{{.State}} {{.Labels}} {{.State.Health}} {{.Labels.x}}", kErrorInRecords) ==
        "{up 0 <nil>} map[a:b] <nil> <no value>");
  CHECK(render("{{.Nope}}", kErrorInRecords).ends_with("at <.Nope>: can't evaluate field Nope in type *box"));
  CHECK(render("{{.Labels.x}}", kKeyError) ==
        "template: :1:9: executing \"\" at <.Labels.x>: map has no entry for key \"x\"");
  CHECK(render("{{.Label \"a\"}}{{.Label \"c\"}}{{\"a\" | .Label}}", kFieldError) == "bb");
}

TEST_CASE("a template cannot stall the daemon") {
  std::string doubled = "{{$x := .Name}}";
  for (int i = 0; i < 60; ++i) doubled += "{{$x = print $x $x}}";
  CHECK(run(doubled).contains("exceeds the limit of 4 MiB"));
  std::string nested;
  for (int i = 0; i < 20; ++i) nested += "{{range $.List}}";
  nested += "x";
  for (int i = 0; i < 20; ++i) nested += "{{end}}";
  CHECK(run(nested).contains("the template processes too much data"));
  std::string calls;
  for (int i = 0; i < 1000; ++i) calls += R"({{template "large"}})";
  const std::string large(100'000, 'x');
  for (const std::string& body : {large, "{{`" + large + "`}}"})
    CHECK(run(R"({{define "large"}})" + body + "{{end}}" + calls).contains("processes too much data"));
  CHECK(run("{{" + std::string(100'000, '(') + "}}").contains("parentheses are nested too deeply"));
  std::string blocks;
  for (int i = 0; i < 10'000; ++i) blocks += "{{if 1}}";
  CHECK(run(blocks).contains("blocks are nested too deeply"));
}

}  // namespace panal
