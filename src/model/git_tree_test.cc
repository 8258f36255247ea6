#include "model/git_tree.h"

#include <doctest/doctest.h>

namespace panal {

static std::string find_directories_of(const std::string& address, std::vector<std::string> excludes = {}) {
  const GitTree tree{
      {"compose.yaml", "1"},           {"apps/a/compose.yml", "1"},    {"apps/b/docker-compose.yaml", "1"},
      {"apps/.old/compose.yaml", "1"}, {"apps/c/d/compose.yaml", "1"}, {"apps/notes/README.md", "1"}};
  return join(find_project_directories(tree, {parse_git_address(address).value(), std::move(excludes)}), ",");
}

TEST_CASE("a pattern matches the directories that have a Compose file") {
  CHECK(find_directories_of("git@host:home#main:apps/*") == "apps/a,apps/b");
  CHECK(find_directories_of("git@host:home#:./apps/*/") == "apps/a,apps/b");
  CHECK(find_directories_of("git@host:home#main:*/*/*") == "apps/c/d");
  CHECK(find_directories_of("git@host:home#main:apps/.*") == "apps/.old");
  CHECK(find_directories_of("git@host:home#main:apps/*", {"a"}) == "apps/b");
  CHECK(find_directories_of("git@host:home#main:apps/*", {"apps/?"}).empty());
  CHECK(find_project_directories({{"compose.yaml", "1"}}, {}) == std::vector<std::string>{""});
}

TEST_CASE("an address of a repository has no credentials, options or local path") {
  for (const char* text : {"https://host/home", "ssh://git@host:2222/home.git#v1:apps",
                           "me@host:home.git#:apps/*", "https://host/home.git?submodules=false#main"})
    CHECK(parse_git_address(text).value().to_string() == text);
  for (const char* text :
       {"https://me:secret@host/home.git", "https://secret@host/home.git", "ssh://me:secret@host/a",
        "file:///etc", "ext::sh -c id", "/srv/home.git", "-oProxyCommand=a@b:c", "ssh://-oa/b",
        "https://host/a#--upload-pack=id", "https://host/a#apps/*", "https://host/a#main:**",
        "https://host/a#main:../b", "https://host/a?commit=1", "https://host/a\n"}) {
    const auto address = parse_git_address(text);
    REQUIRE_MESSAGE(!address, text);
    CHECK(!address.error().message.contains("secret"));
  }
}

TEST_CASE("a project's inputs include the files to which its links lead") {
  const GitTree tree{{"app/.env", "->../env/current"},
                     {"app/conf", "->../shared"},
                     {"app/loop", "->loop/a"},
                     {"app.txt", "1"},
                     {"env/current", "->prod"},
                     {"env/prod", "2"},
                     {"env/test", "3"},
                     {"shared/a", "4"},
                     {"shared/b", "5"}};
  const auto list = [&tree](const std::string& path) {
    return join(list_changed_files({}, select_inputs(tree, {path})), ",");
  };
  CHECK(list("app/.env") == "app/.env,env/current,env/prod");
  CHECK(list("app/conf/a") == "app/conf,shared/a");
  CHECK(list("app") == "app/.env,app/conf,app/loop,env/current,env/prod,shared/a,shared/b");
  CHECK(list("app/absent").empty());
}

TEST_CASE("a directory stands for its files if they are many") {
  GitTree tree;
  for (int i = 0; i < 1000; ++i) tree["src/" + std::to_string(i)] = "1";
  const GitTree before = select_inputs(tree, {"src", "compose.yaml"});
  tree["src/7"] = "2";
  CHECK(list_changed_files(before, select_inputs(tree, {"src", "compose.yaml"})) ==
        std::vector<std::string>{"src"});
}

}  // namespace panal
