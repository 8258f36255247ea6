// Tests how the loader finds a project's files and name, and which encodings and line endings it accepts.
#include "compose/load/project_test.h"

namespace panal::compose {

static const std::string kMinimalFile = "services: {s: {image: busybox}}\n";

TEST_CASE("the project name comes from -p, the environment, the file or the directory") {
  const std::string named = "name: \"My App-${X:-1}\"\n" + kMinimalFile;
  CHECK(load_test_project(named).value().name == "myapp-1");
  CHECK(load_test_project(named, {{"X", "2"}}).value().name == "myapp-2");
  CHECK(load_test_project(named, {{"COMPOSE_PROJECT_NAME", "other"}}).value().name == "other");
  CHECK(load_test_project(kMinimalFile).value().name == "shop");
  CHECK(load_test_project("services: {s: {image: \"$COMPOSE_PROJECT_NAME\"}}")
            .value()
            .section("services")
            .find("s")
            ->text_of("image") == "shop");
  LoadOptions options;
  options.name = "App";
  CHECK(load_error(load_test_project(TestFiles{{"/p/shop/compose.yaml", kMinimalFile}}, options))
            .starts_with("invalid project name \"App\": "));
  options.name = "app";
  CHECK(load_test_project(TestFiles{{"/p/shop/compose.yaml", named}}, options).value().name == "app");
}

TEST_CASE("without -f, the loader searches parent directories and adds the override file") {
  const TestFiles files = {{"/p/compose.yml", kMinimalFile},
                           {"/p/docker-compose.yml", "services: {old: {image: x}}"},
                           {"/p/compose.override.yaml", "services: {s: {tty: true}}"}};
  const auto project = load_test_project(files);
  CHECK(service_yaml(project, "s") == "image: busybox\ntty: true\n");
  CHECK(project->dir == "/p");
  CHECK(project->files == std::vector<std::string>{"/p/compose.yml", "/p/compose.override.yaml"});
  CHECK(project->warnings.front().starts_with("Found multiple config files"));
  LoadOptions options;
  options.files = {"../compose.yml"};
  CHECK(service_yaml(load_test_project(files, options), "s") == "image: busybox\n");
  CHECK(load_error(load_test_project(TestFiles{})) == "no configuration file provided: not found");
  CHECK(load_error(load_test_project(TestFiles{{"/p/shop/Docker-Compose.yml", kMinimalFile}}))
            .ends_with("\nDocker-Compose.yml exists, but is not a default file name: rename it to "
                       "docker-compose.yml, or pass -f Docker-Compose.yml"));
}

TEST_CASE("relative paths in all files start at the project directory") {
  LoadOptions options;
  options.files = {"a/one.yaml", "b/two.yaml"};
  const auto project =
      load_test_project(TestFiles{{"/p/shop/a/one.yaml", kMinimalFile},
                                  {"/p/shop/b/two.yaml", "services: {s: {volumes: [\"./d:/d\"]}}"}},
                        options);
  CHECK(service_yaml(project, "s").find("source: /p/shop/a/d\n") != std::string::npos);
}

TEST_CASE(".env can set COMPOSE_FILE and COMPOSE_PROFILES, and the environment overrides it") {
  const TestFiles files = {
      {"/p/shop/.env",
       "COMPOSE_FILE=x.yaml,y.yaml\nCOMPOSE_PATH_SEPARATOR=,\nCOMPOSE_PROFILES=dbg\nTAG=env\n"},
      {"/p/shop/x.yaml", "services: {s: {image: \"b:$TAG\"}}"},
      {"/p/shop/y.yaml", "services: {d: {image: x, profiles: [dbg]}}"}};
  CHECK(service_yaml(load_test_project(files), "s") == "image: b:env\n");
  CHECK(service_yaml(load_test_project(files), "d").ends_with("image: x\n"));
  LoadOptions options;
  options.environment = {{"TAG", "shell"}, {"COMPOSE_PROFILES", ""}};
  CHECK(service_yaml(load_test_project(files, options), "s") == "image: b:shell\n");
  CHECK(service_yaml(load_test_project(files, options), "d") == "no such service");
}

TEST_CASE("--env-file replaces .env, and a later file overrides an earlier one") {
  LoadOptions options;
  options.env_files = {"a.env", "b.env"};
  const TestFiles files = {{"/p/shop/compose.yaml", "services: {s: {image: \"$A$B$C\"}}"},
                           {"/p/shop/.env", "A=no\nC=no\n"},
                           {"/p/shop/a.env", "A=a\nB=a\n"},
                           {"/p/shop/b.env", "B=b"}};
  const auto project = load_test_project(files, options);
  CHECK(service_yaml(project, "s") == "image: ab\n");
  CHECK(project->env_files == std::vector<std::string>{"/p/shop/a.env", "/p/shop/b.env"});
  options.env_files = {"none"};
  CHECK(load_error(load_test_project(files, options)) == "couldn't find env file: /p/shop/none");
}

static std::string utf16(std::string_view text, bool little) {
  std::string out = little ? "\xff\xfe" : "\xfe\xff";
  for (const char c : text) out += little ? std::string{c, '\0'} : std::string{'\0', c};
  return out;
}

TEST_CASE("line endings, byte order marks and UTF-16 do not change the project") {
  const std::string text = "services:\n  s:\n    image: busybox\n    command: [a, b]\n";
  const std::string expected = service_yaml(load_test_project(text), "s");
  std::string windows;
  std::string old_mac;
  for (const char c : text) {
    windows += c == '\n' ? std::string("\r\n") : std::string{c};
    old_mac += c == '\n' ? '\r' : c;
  }
  for (const std::string& other : {windows, old_mac, "\xef\xbb\xbf" + windows, utf16(text, true),
                                   utf16(windows, false), text + "\n\n# end", "---\n" + text + "...\n"})
    CHECK(service_yaml(load_test_project(other), "s") == expected);
  CHECK(service_yaml(load_test_project(
                         "{\"services\": {\"s\": {\"image\": \"busybox\",\n\t\"command\": [\"a\", \"b\"]}}}"),
                     "s") == expected);
}

TEST_CASE("an empty source of a bind mount is the project's directory, and an absent one is refused") {
  CHECK(service_yaml(
            load_test_project("services: {a: {image: b, volumes: [{type: bind, source: '', target: /x}]}}"),
            "a")
            .contains("source: /p/shop\n"));
  CHECK(load_error(load_test_project("services: {a: {image: b, volumes: [{type: bind, target: /x}]}}"))
            .contains("a bind mount requires a source"));
}

TEST_CASE("a path in the home directory is refused without HOME") {
  for (const std::string text :
       {"services: {a: {image: b, volumes: ['~/srv:/data']}}",
        "services: {a: {image: b, volumes: [{type: bind, source: '~', target: /data}]}}",
        "services: {a: {image: b, env_file: [{path: ~/env, required: false}]}}",
        "services: {a: {build: ~/app}}", "services: {a: {build: {context: ., ssh: [key=~/key]}}}",
        "services: {a: {build: {context: ., additional_contexts: {c: ~/c}}}}",
        "services: {a: {extends: {file: ~/base.yaml, service: a}}}", "secrets: {a: {file: ~/key}}",
        "volumes: {a: {driver_opts: {o: bind, device: ~/data}}}", "include: [~/base.yaml]"}) {
    CAPTURE(text);
    CHECK(load_error(load_test_project(text)).contains("needs a home directory"));
    CHECK(load_error(load_test_project(text, {{"HOME", ""}})).contains("needs a home directory"));
    CHECK_FALSE(
        load_error(load_test_project(text, {{"HOME", "/home/a"}})).contains("needs a home directory"));
  }
  CHECK(load_error(load_test_project(TestFiles{}, {.files = {"~/compose.yaml"}}))
            .contains("needs a home directory"));
}

TEST_CASE("a syntax or encoding error includes its position and a hint") {
  CHECK(load_error(load_test_project("services:\n  s: {image: b\xfcro}\n")) ==
        "/p/shop/compose.yaml: line 2, column 15: byte 0xfc is not valid UTF-8: save the file as UTF-8");
  CHECK(load_error(load_test_project("services:\n\ts:\n"))
            .starts_with("/p/shop/compose.yaml:2:1: found character that cannot start any token (indent "));
  CHECK(load_error(load_test_project("\n")) == "/p/shop/compose.yaml: empty compose file");
  CHECK(load_error(load_test_project("services:\n  s:\n    image: a\n    image: b\n")) ==
        "/p/shop/compose.yaml:4:5: mapping key \"image\" already defined at line 3");
}

TEST_CASE("deeply nested YAML aliases are rejected before they expand") {
  std::string bomb = "x-a: &a [x, x, x, x, x, x, x, x, x]\n";
  for (char c = 'b'; c < 'k'; ++c) {
    const std::string before = std::string("*") + static_cast<char>(c - 1);
    bomb += std::string("x-") + c + ": &" + c + " [" + before + ", " + before + ", " + before + ", " +
            before + ", " + before + ", " + before + ", " + before + ", " + before + "]\n";
  }
  CHECK(load_error(load_test_project(bomb + kMinimalFile)).find("aliases expand to more than the limit") !=
        std::string::npos);
}

}  // namespace panal::compose
