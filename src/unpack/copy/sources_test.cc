#include "unpack/copy/copy_test.h"

namespace panal {

using namespace copy_test;

TEST_CASE("copy: missing and ignored sources") {
  CopyFixture fixture;
  fixture.make_file("src/a");
  fixture.make_file("src/left.out");
  fixture.make_file("src/logs/x");
  fixture.make_file("src/logs/keep/y");
  fixture.make_file("src/logs/keep/z.tmp");
  fixture.job.trees[0].ignore = {"# comment", "left.*", "logs", "!logs/keep", "**/*.tmp"};
  const std::string stat = "file not found in build context or excluded by .dockerignore: stat ";
  CHECK(fixture.set_sources({"./sub//none"}, "/x").error() == stat + "sub/none: file does not exist");
  CHECK(fixture.set_sources({"a/b"}, "/x").error() == stat + "a/b: file does not exist");
  CHECK(fixture.set_sources({"left.out"}, "/x").error() == stat + "left.out: file does not exist");
  CHECK(fixture.set_sources({"logs/x"}, "/x").error() == stat + "logs/x: file does not exist");
  CHECK(fixture.set_sources({{"a\0b", 3}}, "/x").error() == "a path cannot contain a NUL byte");
  CHECK(fixture.set_sources({"a"}, {"/x\0y", 4}).error() == "a path cannot contain a NUL byte");
  CHECK(fixture.set_sources({"none*"}, "/x").error() == "no source files were specified");
  CHECK(fixture.set_sources({"left*"}, "/x").error() == "no source files were specified");
  CHECK(fixture.set_sources({"a", "none*"}, "/x/").paths() == Paths{"x", "x/a"});
  CHECK(fixture.set_sources({"a[", "b"}, "/x/").error() == "a[: syntax error in pattern");
  CHECK(fixture.set_sources({"."}, "/").paths() == Paths{"a", "logs", "logs/keep", "logs/keep/y"});
  CHECK(fixture.set_sources({"logs"}, "/").paths() == Paths{"keep", "keep/y"});
  fixture.job.trees[0].ignore = {"*"};
  CHECK(fixture.set_sources({"."}, "/x").paths() == Paths{"x"});
  fixture.job.trees[0] = {{}, true};
  CHECK(fixture.set_sources({"none"}, "/x").error() == "stat none: file does not exist");
}

TEST_CASE("copy: wildcards") {
  CopyFixture fixture;
  fixture.make_file("src/home.txt");
  fixture.make_file("src/hom.md");
  fixture.make_file("src/sub/one/x.js");
  fixture.make_file("src/sub/two/x.js");
  fixture.make_file("src/arr[0].txt");
  fixture.make_file("src/sub/top.js");
  CHECK(fixture.set_sources({"hom*"}, "/d/").paths() == Paths{"d", "d/hom.md", "d/home.txt"});
  CHECK(fixture.set_sources({"home?txt"}, "/d").paths() == Paths{"d"});
  CHECK(fixture.set_sources({"arr[[]0].txt"}, "/d/").paths() == Paths{"d", "d/arr[0].txt"});
  CHECK(fixture.set_sources({"sub/*/x.js"}, "/d/").paths() == Paths{"d", "d/x.js"});
  CHECK(fixture.set_sources({"s*"}, "/d/").paths() ==
        Paths{"d", "d/one", "d/one/x.js", "d/top.js", "d/two", "d/two/x.js"});
  CHECK(fixture.set_sources({"**/top.js"}, "/d/").paths() ==
        Paths{"d", "d/top.js"});  // as in Docker, ** is * without --parents
  CHECK(fixture.set_sources({"**/x.js"}, "/d/").error() == "no source files were specified");
  fixture.make_file("src/back\\slash");
  CHECK(fixture.set_sources({"arr\\[0].txt"}, "/d/").paths() == Paths{"d", "d/arr[0].txt"});
  CHECK(fixture.set_sources({"back\\slash"}, "/d/").paths() == Paths{"d", "d/back\\slash"});
  fixture.job.exclude = {"*.txt", "one", "**/x.js"};
  CHECK(fixture.set_sources({"hom*"}, "/d/").paths() == Paths{"d", "d/hom.md"});
  CHECK(fixture.set_sources({"home.txt"}, "/d/").paths() == Paths{"d", "d/home.txt"});
  CHECK(fixture.set_sources({"sub"}, "/d/").paths() == Paths{"d", "d/top.js", "d/two"});
}

TEST_CASE("copy: parents are kept") {
  CopyFixture fixture;
  fixture.make_file("src/x/a.txt");
  fixture.make_file("src/y/a.txt");
  fixture.make_file("src/x/y/b.txt");
  fixture.make_file("src/x/y/z/c.js");
  fixture.make_dir("src/x/y", 0711);
  fixture.job.parents = true;
  CHECK(fixture.set_sources({"./x/a.txt", "./y/a.txt"}, "/p/").paths() ==
        Paths{"p", "p/x", "p/x/a.txt", "p/y", "p/y/a.txt"});
  CHECK(fixture.set_sources({"./x/./y/*.txt"}, "/p").paths() == Paths{"p", "p/y", "p/y/b.txt"});
  CHECK(fixture.layer()["p/y"].mode == (S_IFDIR | 0711));
  CHECK(fixture.set_sources({"./x/./y"}, "/p").paths() ==
        Paths{"p", "p/y", "p/y/b.txt", "p/y/z", "p/y/z/c.js"});
  CHECK(fixture.set_sources({"**/*.txt"}, "/p").paths() ==
        Paths{"p", "p/x", "p/x/a.txt", "p/x/y", "p/x/y/b.txt", "p/y", "p/y/a.txt"});
  CHECK(fixture.set_sources({"x/**"}, "/p").paths() ==
        Paths{"p", "p/x", "p/x/a.txt", "p/x/y", "p/x/y/b.txt", "p/x/y/z", "p/x/y/z/c.js"});
  CHECK(fixture.set_sources({"none/*.txt"}, "/p").error() == "no source files were specified");
  CHECK(fixture.set_sources({"x/./none"}, "/p").error() ==
        "file not found in build context or excluded by .dockerignore: stat x/none: file does not exist");
  fixture.make_dir("base/p/x", 0500, 4);
  CHECK(fixture.set_sources({"x/a.txt"}, "/p").layer()["p/x"].uid == 4);
  fixture.job.exclude = {"x/y"};
  CHECK(fixture.set_sources({"**/*.txt"}, "/q").paths() ==
        Paths{"q", "q/x", "q/x/a.txt", "q/y", "q/y/a.txt"});
}

TEST_CASE("copy: symlinks of the sources") {
  CopyFixture fixture;
  fixture.make_file("src/real/f", "1");
  fixture.make_file("secret", "no");
  fixture.make_file("src/etc/passwd", "context's");
  fixture.make_symlink("real", "src/link");
  fixture.make_symlink("real/f", "src/flink");
  fixture.make_symlink("../../secret", "src/real/out");
  fixture.make_symlink("/etc/passwd", "src/abs");
  fixture.make_symlink("nowhere", "src/dangling");
  fixture.make_symlink("loop", "src/loop");
  CHECK(fixture.set_sources({"link"}, "/d").paths() == Paths{"d", "d/f", "d/out"});
  CHECK(fixture.layer()["d/out"].link == "../../secret");
  auto layer = fixture.set_sources({"flink"}, "/d/").layer();
  CHECK(layer["d/flink"].content == "1");
  CHECK(layer["d/flink"].mode == (S_IFREG | 0644));
  CHECK(fixture.set_sources({"abs"}, "/d").layer()["d"].content == "context's");
  CHECK(fixture.set_sources({"real/out"}, "/d").error() ==
        "file not found in build context or excluded by .dockerignore: stat real/out: file does not exist");
  CHECK(fixture.set_sources({"dangling"}, "/d").error() ==
        "file not found in build context or excluded by .dockerignore: stat dangling: file does not exist");
  CHECK(fixture.set_sources({"loop"}, "/d").error() == "too many links in loop");
  CHECK(fixture.set_sources({"."}, "/d").layer()["d/loop"].link == "loop");
  fixture.job.trees[0].ignore = {"real/f"};
  CHECK(fixture.set_sources({"flink"}, "/d").error() ==
        "file not found in build context or excluded by .dockerignore: stat flink: file does not exist");
}

TEST_CASE("copy: the digest covers content, but not times or owners") {
  CopyFixture fixture;
  fixture.make_file("src/dir/a", "1");
  fixture.make_file("src/dir/b", "2");
  fixture.make_file("src/one", "1");
  const auto digest_of = [&](std::vector<std::string> patterns) {
    const auto out = fixture.set_sources(std::move(patterns), "/x/").digest();
    REQUIRE(out);
    CHECK(out->digest.size() == 64);
    return out->kind + ":" + out->digest;
  };
  const std::string dir = digest_of({"dir"}), one = digest_of({"one"});
  CHECK(dir.starts_with("dir:"));
  CHECK(one.starts_with("file:"));
  CHECK(digest_of({"on*"}) == one);
  CHECK(digest_of({"one", "dir"}).starts_with("multi:"));
  fixture.make_file("src/dir/a", "1", 0644, 1000);
  fixture.set_time("src/dir/a", 3);
  fixture.set_time("src/dir", 4);
  CHECK(digest_of({"dir"}) == dir);
  fixture.job.trees[0].ignore = {"dir/c"};
  fixture.make_file("src/dir/c");
  CHECK(digest_of({"dir"}) == dir);
  fixture.job.trees[0].ignore.clear();
  CHECK(digest_of({"dir"}) != dir);
  REQUIRE(::unlink(fixture.path_of("src/dir/c").c_str()) == 0);
  CHECK(digest_of({"dir"}) == dir);
  fixture.make_file("src/dir/a", "1", 0755);
  CHECK(digest_of({"dir"}) != dir);
  fixture.make_file("src/dir/a", "2", 0644);
  fixture.make_file("src/dir/b", "1");
  CHECK(digest_of({"dir"}) != dir);
  fixture.job.trees[0].is_stage = true;
  const std::string of_stage = digest_of({"dir"});
  fixture.make_file("src/dir/b", "1", 0644, 1000);
  CHECK(digest_of({"dir"}) != of_stage);  // a stage's owners are preserved
  write_tar(fixture.path_of("src/t.tar"), {{"f", "1"}});
  const std::string plain = digest_of({"t.tar"});
  fixture.job.sources[0].unpack = true;
  CHECK(fixture.digest()->digest != plain.substr(5));
  CHECK(fixture.digest()->kind == "file");
}

}  // namespace panal
