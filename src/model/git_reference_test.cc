#include "model/git_reference.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("Git URLs are recognized") {
  for (const char* text : {"git://h/a", "git@h:a/b", "ssh://h/a", "github.com/a/b", "https://h/a.git",
                           "https://h/a.git#main:dir", "http://h/a.git?ref=main"})
    CHECK_MESSAGE(is_git_repository(text), text);
  for (const char* text : {"https://h/a.tar.gz", "https://h/a?x=b.git", "a.git", "./github.com/a", ""})
    CHECK_MESSAGE(!is_git_repository(text), text);
}

TEST_CASE("ref, subdirectory and commit are read from the fragment or the query") {
  const auto with_fragment = parse_git_reference("github.com/a/b#main:sub/dir");
  REQUIRE(with_fragment.has_value());
  CHECK((with_fragment->url == "https://github.com/a/b" && with_fragment->ref == "main" &&
         with_fragment->subdir == "sub/dir"));
  const auto with_query =
      parse_git_reference("https://h/a.git?branch=x%2Fy&subdir=d&commit=1a2b&keep-git-dir&submodules=false");
  REQUIRE(with_query.has_value());
  CHECK((with_query->url == "https://h/a.git" && with_query->ref == "refs/heads/x/y" &&
         with_query->subdir == "d"));
  CHECK((with_query->commit == "1a2b" && with_query->keep_git_dir == true && !with_query->submodules));
  CHECK(parse_git_reference("https://h/a.git?tag=v2#refs/tags/v2")->ref == "refs/tags/v2");
}

TEST_CASE("conflicting and unknown Git URL options are rejected") {
  const auto error = [](const char* query) {
    return parse_git_reference(std::string("https://h/a.git") + query).error().message;
  };
  CHECK(error("?tag=v2#refs/heads/main") == "ref conflicts: \"refs/heads/main\" vs \"refs/tags/v2\"");
  CHECK(error("?tag=v2&branch=b") == "ref conflicts: \"refs/tags/v2\" vs \"refs/heads/b\"");
  CHECK(error("?ref") == "query \"ref\" has no value");
  CHECK(error("?depth=1") == "unexpected query \"depth\"");
  CHECK(error("?submodules=maybe") == "invalid submodules value: \"maybe\"");
}

}  // namespace panal
