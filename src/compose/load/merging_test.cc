// Tests override files, `extends`, `include` and profiles.
#include "base/path.h"
#include "compose/dependencies.h"
#include "compose/load/project_test.h"

namespace panal::compose {

static Result<Project> load_with_override(const std::string& base, const std::string& overlay) {
  return load_test_project(
      TestFiles{{"/p/shop/compose.yaml", base}, {"/p/shop/compose.override.yaml", overlay}});
}
static std::string merged_service(const std::string& base, const std::string& overlay) {
  return service_yaml(
      load_with_override("services: {s: {image: b, " + base + "}}", "services: {s: {" + overlay + "}}"), "s");
}

TEST_CASE("an override file replaces scalars and commands, and merges maps by key") {
  CHECK(merged_service("command: [one, two], tty: true", "command: three") ==
        "command:\n  - three\nimage: b\ntty: true\n");
  CHECK(merged_service("environment: {A: 1, B: 1}", "environment: [B=2, C]") ==
        "environment:\n  A: \"1\"\n  B: \"2\"\n  C: null\nimage: b\n");
  CHECK(merged_service("labels: [l=1]", "labels: {l: 2, m: }") ==
        "image: b\nlabels:\n  l: \"2\"\n  m: \"\"\n");
  CHECK(merged_service("healthcheck: {test: [CMD, a], interval: 5s}", "healthcheck: {test: b}") ==
        "healthcheck:\n  test:\n    - CMD-SHELL\n    - b\n  interval: 5s\nimage: b\n");
  CHECK(merged_service("ulimits: {nproc: {soft: 1, hard: 2}}", "ulimits: {nproc: 5}") ==
        "image: b\nulimits:\n  nproc: 5\n");
  CHECK(merged_service("build: .", "build: {args: [X=1]}") ==
        "build:\n  context: /p/shop\n  dockerfile: Dockerfile\n  args:\n    X: \"1\"\nimage: b\n");
}

TEST_CASE("lists are appended, and items with the same merge key are replaced") {
  CHECK(merged_service("cap_add: [A], dns: 1.1.1.1", "cap_add: [B, A], dns: [2.2.2.2]") ==
        "cap_add:\n  - A\n  - B\ndns:\n  - 1.1.1.1\n  - 2.2.2.2\nimage: b\n");
  CHECK(merged_service("devices: [\"/dev/null:/dev/a\"]", "devices: [\"/dev/zero:/dev/a\"]") ==
        "devices:\n  - source: /dev/zero\n    target: /dev/a\n    permissions: rwm\nimage: b\n");
  const std::string ports = merged_service("ports: [\"8080:80\", \"9090:90\"]",
                                           "ports: [\"8081:80\", \"9090:90\", \"127.0.0.1:8080:80\"]");
  size_t count = 0;
  for (size_t pos = ports.find("published"); pos != std::string::npos; pos = ports.find("published", pos + 1))
    ++count;
  CHECK(count == 4);
  const auto volumes = load_with_override(
      "services: {s: {image: b, volumes: [\"vv:/data\", \"./x:/x\"]}}\nvolumes: {vv: , ww: }",
      "services: {s: {volumes: [\"ww:/data:ro\"]}}");
  CHECK(service_yaml(volumes, "s")
            .starts_with("image: b\nvolumes:\n  - type: volume\n    source: ww\n    target: /data\n    "
                         "read_only: true\n"));
  CHECK(volumes->section("volumes").entries.size() == 1);
}

TEST_CASE("changing the log driver discards the earlier options") {
  CHECK(merged_service("logging: {driver: json-file, options: {max-size: 1m}}",
                       "logging: {driver: syslog}") == "image: b\nlogging:\n  driver: syslog\n");
  CHECK(merged_service("logging: {driver: json-file, options: {a: 1}}", "logging: {options: {b: 2}}") ==
        "image: b\nlogging:\n  driver: json-file\n  options:\n    a: \"1\"\n    b: \"2\"\n");
}

TEST_CASE("!override replaces a field and !reset removes it") {
  CHECK(
      merged_service("ports: [\"1:1\"], labels: {x: y}", "ports: !override [\"2:2\"], labels: !reset null") ==
      "image: b\nports:\n  - mode: ingress\n    target: 2\n    published: \"2\"\n    protocol: tcp\n");
  CHECK(merged_service("environment: {A: 1, B: 2}", "environment: {A: !reset null}") ==
        "environment:\n  B: \"2\"\nimage: b\n");
}

TEST_CASE("paths in an extended service are relative to the file that defines it") {
  const TestFiles files = {{"/p/shop/.env", "WHO=dotenv"},
                           {"/p/shop/compose.yaml",
                            "services:\n  s:\n    extends: {file: base/common.yaml, service: web}\n    "
                            "labels: {mine: 1}\n    ports: !reset []\n"
                            "    command: x\n  other: {image: b}\nvolumes: {named: }\nnetworks: {front: }\n"},
                           {"/p/shop/base/common.yaml",
                            "services:\n  root: {image: b, labels: {from: root}, env_file: [c.env], "
                            "environment: {R: \"${WHO:-file}\"}}\n"
                            "  web:\n    extends: root\n    build: ./ctx\n    volumes: [\"./d:/d\", "
                            "\"named:/n\"]\n    depends_on: [other]\n"
                            "    networks: [front]\n    ports: [\"80\"]\n"},
                           {"/p/shop/base/c.env", "C=1"}};
  const std::string text = service_yaml(load_test_project(files), "s");
  CHECK(text.starts_with("build:\n  context: /p/shop/base/ctx\n"));
  CHECK(text.find("environment:\n  C: \"1\"\n  R: dotenv\n") != std::string::npos);
  CHECK(text.find("labels:\n  from: root\n  mine: \"1\"\n") != std::string::npos);
  CHECK(text.find("source: /p/shop/base/d\n") != std::string::npos);
  CHECK(text.find("ports") == std::string::npos);
}

// Returns the service `s` as `rules` merge it.
static YamlNode service_by_rules(const Result<Project>& project, MergeRules rules) {
  REQUIRE(load_error(project) == "");
  return *project->reload_services(rules).value().find("s");
}

static Result<Project> load_with_extends(const std::string& base, const std::string& own,
                                         const std::string& base_file = "common.yaml") {
  return load_test_project(
      TestFiles{{"/p/shop/compose.yaml",
                 "services: {s: {extends: {file: " + base_file + ", service: s}, " + own + "}}"},
                {"/" + clean_path("/p/shop/" + base_file), "services: {s: {image: b, " + base + "}}"},
                {"/p/shop/a.env", "A=a"},
                {"/p/shop/b.env", "A=b"}});
}

TEST_CASE("an inherited env file is identified by its clean path from the project directory") {
  const auto value_of = [](const Result<Project>& project, MergeRules rules) {
    return service_by_rules(project, rules).at("environment").text_of("A");
  };
  const auto same_text = load_with_extends("env_file: [./a.env, b.env]", "env_file: ./a.env");
  CHECK(value_of(same_text, MergeRules::kCompose2) == "a");
  CHECK(value_of(same_text, MergeRules::kCompose5) == "a");
  CHECK(value_of(same_text, MergeRules::kPanal06) == "b");
  const auto clean_text = load_with_extends("env_file: [./a.env, b.env]", "env_file: a.env");
  CHECK(value_of(clean_text, MergeRules::kCompose2) == "b");
  CHECK(value_of(clean_text, MergeRules::kPanal06) == "a");
  const auto other_dir =
      load_with_extends("env_file: [shop/a.env, shop/b.env]", "env_file: a.env", "../c.yaml");
  CHECK(value_of(other_dir, MergeRules::kCompose2) == "b");
  const auto absolute = load_with_extends("env_file: [/p/shop/a.env, b.env]", "env_file: a.env");
  CHECK(value_of(absolute, MergeRules::kCompose2) == "a");
}

TEST_CASE("a numeric group differs from the same group as a string") {
  const auto project = load_with_extends("group_add: [7, audio, audio]", "group_add: ['7', 7, audio]");
  CHECK(service_yaml(project, "s") == "group_add:\n  - \"7\"\n  - audio\n  - \"7\"\nimage: b\n");
  CHECK(service_by_rules(project, MergeRules::kPanal06).at("group_add").items.size() == 2);
}

TEST_CASE("Compose 5 drops only those items of a later file that are written like an earlier item") {
  const auto count = [](const std::string& field, const std::string& base, const std::string& own) {
    const auto project =
        load_with_extends(field + ": " + base, own.empty() ? "tty: true" : field + ": " + own);
    return service_by_rules(project, MergeRules::kCompose5).at(field).items.size();
  };
  CHECK(count("post_start", "[{command: a}, {command: a}]", "") == 2);
  CHECK(count("post_start", "[{command: a, user: u}]", "[{user: u, command: a}]") == 1);
  CHECK(count("post_start", "[{command: a}]", "[{command: b}, {command: b}]") == 2);
  CHECK(count("post_start", "[{command: a}]", "[{command: [a]}]") == 2);
  CHECK(count("gpus", "all", "[{count: all}]") == 1);
  CHECK(count("label_file", "./a.env", "a.env") == 1);
  CHECK(count("label_file", "./a.env", "./a.env") == 2);
}

TEST_CASE("an item that Compose 5 drops does not replace the item before it") {
  const auto project = load_with_extends("tmpfs: /t:size=1m", "tmpfs: ['/t:size=2m', '/t:size=1m']");
  CHECK(service_by_rules(project, MergeRules::kCompose2).at("tmpfs").items.at(0).text == "/t:size=1m");
  CHECK(service_by_rules(project, MergeRules::kCompose5).at("tmpfs").items.at(0).text == "/t:size=2m");
}

TEST_CASE("a cycle in extends and a missing extended file are reported") {
  CHECK(load_error(load_test_project("services:\n  a: {extends: b}\n  b: {extends: a}\n"))
            .find("a in /p/shop/compose.yaml -> b in /p/shop/compose.yaml -> a in") != std::string::npos);
  CHECK(load_error(load_test_project("services:\n  a: {extends: {file: x.yaml, service: b}}\n")) ==
        "/p/shop/compose.yaml:2:16: services.a.extends: open /p/shop/x.yaml: no such file or directory");
}

static const TestFiles kIncluding = {
    {"/p/shop/compose.yaml",
     "include: [{path: [db/compose.yaml, over.yaml], env_file: main.env}]\nservices:\n  app: {image: "
     "\"b:${TAG:-main}\", depends_on: [db], networks: [inner]}\n"},
    {"/p/shop/db/compose.yaml",
     "name: ignored\nservices:\n  db: {image: \"b:${TAG:-none}\", volumes: [\"./data:/data\"], env_file: "
     "x.env, networks: [inner]}\nnetworks: {inner: }\n"},
    {"/p/shop/db/x.env", "X=$TAG"},
    {"/p/shop/db/.env", "TAG=fromdb"},
    {"/p/shop/main.env", "TAG=main2"},
    {"/p/shop/over.yaml", "services: {db: {hostname: \"h-$TAG\"}}"}};

TEST_CASE("an included project has its own directory and variables") {
  const auto project = load_test_project(kIncluding);
  CHECK(service_yaml(project, "app").find("image: b:main\n") != std::string::npos);
  const std::string db = service_yaml(project, "db");
  CHECK(db.find("hostname: h-main2\nimage: b:main2\n") != std::string::npos);
  CHECK(db.find("source: /p/shop/db/data\n") != std::string::npos);
  CHECK(project->name == "shop");
  CHECK(project->section("networks").find("inner")->text_of("name") == "shop_inner");
  TestFiles files = kIncluding;
  files["/p/shop/compose.yaml"] = "include: [db/compose.yaml]";
  CHECK(service_yaml(load_test_project(files), "db").find("image: b:fromdb\n") != std::string::npos);
}

TEST_CASE("an unknown key in `include` is only a warning") {
  const auto project =
      load_test_project(TestFiles{{"/p/shop/compose.yaml", "include: [{path: web.yaml, extra_hosts: [a]}]"},
                                  {"/p/shop/web.yaml", "services: {web: {image: a}}"}});
  REQUIRE(service_yaml(project, "web") == "image: a\n");
  CHECK(project->warnings == std::vector<std::string>{"Ignoring unsupported option include.0.extra_hosts"});
}

TEST_CASE("the including file and an earlier include are merged over an included service") {
  const auto load = [](const std::string& text) {
    return service_yaml(
        load_test_project(TestFiles{
            {"/p/shop/compose.yaml", text},
            {"/p/shop/a.yaml", "services: {db: {image: a, dns: [1.1.1.1], labels: {x: a, z: a}, user: a}}"},
            {"/p/shop/b.yaml", "services: {db: {image: b, tty: true}}"}}),
        "db");
  };
  const std::string included = "dns:\n  - 1.1.1.1\nimage: a\nlabels:\n  x: a\n  z: a\n";
  CHECK(load("include: [a.yaml]\nservices: {db: {dns: !override [8.8.8.8], labels: {x: own}, user: !reset "
             "null}}") == "dns:\n  - 8.8.8.8\nimage: a\nlabels:\n  x: own\n  z: a\n");
  CHECK(load("include: [a.yaml, b.yaml]") == included + "tty: true\nuser: a\n");
  CHECK(load("include: [a.yaml, a.yaml]") == included + "user: a\n");
  CHECK(load("include: [a.yaml]\nservices: {db: !reset null}") == included + "user: a\n");
}

TEST_CASE("an override file can change an included service, and includes cannot form a cycle") {
  TestFiles files = kIncluding;
  files["/p/shop/compose.override.yaml"] = "services: {db: {tty: true}}";
  CHECK(service_yaml(load_test_project(files), "db").find("tty: true\n") != std::string::npos);
  files = {{"/p/shop/compose.yaml", "include: [a.yaml]"}, {"/p/shop/a.yaml", "include: [compose.yaml]"}};
  CHECK(load_error(load_test_project(files)).find("include cycle detected") != std::string::npos);
}

static std::string enabled_services(const std::vector<std::string>& profiles,
                                    const std::vector<std::string>& services = {}) {
  LoadOptions options;
  options.profiles = profiles;
  options.services = services;
  const std::string text =
      "services:\n  a: {image: b}\n  dbg: {image: b, profiles: [debug], depends_on: [tool]}\n  tool: {image: "
      "b, profiles: [debug, tools]}\n"
      "  lone: {image: b, profiles: [lone], depends_on: [a]}\n";
  const auto project = load_test_project(TestFiles{{"/p/shop/compose.yaml", text}}, options);
  if (!project) return project.error().message;
  std::string out;
  for (const std::string& name : dependency_order(project->section("services"))) out += name + " ";
  return out;
}

TEST_CASE("a service is enabled by its profile or by naming it") {
  CHECK(enabled_services({}) == "a ");
  CHECK(enabled_services({"debug"}) == "a tool dbg ");
  CHECK(enabled_services({"tools"}) == "a tool ");
  CHECK(enabled_services({"*"}) == "a tool dbg lone ");
  CHECK(enabled_services({}, {"lone"}) == "a lone ");
}

TEST_CASE("shared namespaces, volumes_from and links imply dependencies") {
  const auto project = load_test_project(
      "services:\n  a: {image: b, network_mode: \"service:c\"}\n  b: {image: b, volumes_from: [\"a:ro\"]}\n  "
      "c: {image: b, links: [\"d:x\"]}\n  d: {image: b}\n");
  CHECK(dependency_order(project.value().section("services")) ==
        std::vector<std::string>{"d", "c", "a", "b"});
  CHECK(load_error(load_test_project(
            "services:\n  a: {image: b, depends_on: [c]}\n  c: {image: b, links: [a]}\n")) ==
        "/p/shop/compose.yaml:2:3: dependency cycle detected: a -> c -> a: invalid compose project");
}

}  // namespace panal::compose
