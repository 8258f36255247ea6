#include "unpack/copy/copy_test.h"

namespace panal {

using namespace copy_test;

TEST_CASE("copy: an archive is extracted with every compression format") {
  CopyFixture fixture;
  const std::vector<TarMember> members{{"./", "", "", "", S_IFDIR | 0700},
                                       {"dir/", "", "", "", S_IFDIR | 0711},
                                       {"dir/f", "content"},
                                       {"dir/hard", "", "", "dir/f"},
                                       {"l", "", "dir/f"}};
  for (const auto filter :
       {archive_write_add_filter_none, archive_write_add_filter_gzip, archive_write_add_filter_bzip2,
        archive_write_add_filter_xz, archive_write_add_filter_zstd}) {
    write_tar(fixture.path_of("src/x.bin"), members, filter);
    fixture.set_sources({"x.bin"}, "/to");
    fixture.job.sources[0].unpack = true;
    auto layer = fixture.layer();
    CHECK(layer.size() == 5);
    CHECK(layer["to"].mode == (S_IFDIR | 0700));
    CHECK(layer["to/dir"].mode == (S_IFDIR | 0711));
    CHECK(layer["to/dir/f"].content == "content");
    CHECK(layer["to/dir/f"].uid == 7);
    CHECK(layer["to/dir/f"].gid == 8);
    CHECK(layer["to/dir/f"].mtime == 1'500'000'000);
    CHECK(layer["to/dir/hard"].hard_link == "to/dir/f");
    CHECK(layer["to/l"].link == "dir/f");
  }
  fixture.job.set_owner = true;
  fixture.job.uid = 3;
  fixture.job.epoch = 4;
  CHECK(fixture.layer()["to/dir/f"].uid == 3);
  CHECK(fixture.layer()["to/dir/f"].mtime == 4);
  CHECK(fixture.set_sources({"x.bin"}, "/to").paths() == Paths{"to"});  // COPY does not extract
  fixture.make_file("src/plain.gz", "no archive");
  fixture.make_file("src/empty.tar");
  fixture.set_sources({"plain.gz", "empty.tar"}, "/to/");
  fixture.job.sources[0].unpack = fixture.job.sources[1].unpack = true;
  CHECK(fixture.paths() == Paths{"to", "to/empty.tar", "to/plain.gz"});
  write_tar(fixture.path_of("src/cut.tar"), {{"a", std::string(5000, 'x')}, {"b", "y"}});
  REQUIRE(::truncate(fixture.path_of("src/cut.tar").c_str(), 3000) == 0);
  fixture.set_sources({"cut.tar"}, "/to");
  fixture.job.sources[0].unpack = true;
  CHECK(fixture.error() == "cut.tar: unexpected EOF");
}

TEST_CASE("copy: archives overwrite entries and cannot escape the destination") {
  CopyFixture fixture;
  fixture.make_dir("base/to/isdir");
  fixture.make_file("base/to/isfile");
  fixture.make_dir("base/var/www");
  fixture.make_symlink("/var/www", "base/to/www");
  fixture.make_file("base/to/isdir/below");
  const auto unpack = [&](const std::vector<TarMember>& members,
                          const std::string& to = "/to") -> CopyFixture& {
    write_tar(fixture.path_of("src/x.tar"), members);
    fixture.set_sources({"x.tar"}, to);
    fixture.job.sources[0].unpack = true;
    return fixture;
  };
  auto layer = unpack({{"isdir", "now a file"},
                       {"isfile/", "", "", "", S_IFDIR | 0755},
                       {"isfile/in", "1"},
                       {"www/index", "2"}})
                   .layer();
  CHECK(S_ISREG(layer["to/isdir"].mode));
  CHECK(S_ISDIR(layer["to/isfile"].mode));
  CHECK(layer["to/isfile/in"].content == "1");
  CHECK(layer["var/www/index"].content == "2");
  layer = unpack({{"a", "1"}, {"b", "", "", "a"}, {"a", "2"}, {"c/x", "3"}, {"c", "4"}}).layer();
  CHECK(layer["to/a"].content == "2");
  CHECK(layer["to/b"].content == "1");
  CHECK(layer["to/c"].content == "4");
  CHECK(!layer.contains("to/c/x"));
  CHECK(unpack({{"../../etc/passwd", "x"}}).error() == "x.tar: ../../etc/passwd is outside of /to");
  CHECK(unpack({{"/abs", "x"}}).paths() == Paths{"to", "to/abs"});
  CHECK(unpack({{"s", "", "/etc"}, {"s/passwd", "x"}}).error() == "x.tar: s/passwd is outside of /to");
  CHECK(unpack({{"s", "", "../.."}, {"s/passwd", "x"}}).error() == "x.tar: s/passwd is outside of /to");
  CHECK(unpack({{"s", "", "www"}, {"s/passwd", "x"}}).error() == "x.tar: s/passwd is outside of /to");
  CHECK(unpack({{"s", "", "in/side"}, {"s/f", "x"}}).paths() ==
        Paths{"to", "to/in", "to/in/side", "to/in/side/f", "to/s"});
  CHECK(unpack({{"h", "", "", "../../etc/shadow"}}).error() == "x.tar: ../../etc/shadow is outside of /to");
  CHECK(unpack({{"h", "", "", "none"}}).error() == "x.tar: link none /to/h: no such file or directory");
  CHECK(unpack({{"a", "1"}, {"a/b", "2"}}).error() == "x.tar: cannot copy to non-directory: /to/a");
  CHECK(unpack({{"a", "1"}}, "/to/isfile").error() == "cannot copy to non-directory: /to/isfile");
  layer = unpack({{"s", "", "/etc"}, {"s/passwd", "x"}}, "/").layer();
  CHECK(layer["etc/passwd"].content == "x");
}

TEST_CASE("copy: an archive may hard-link to existing files") {
  CopyFixture fixture;
  fixture.make_file("base/to/old", "as it was", 0640, 5);
  fixture.make_symlink("old", "base/to/link");
  fixture.make_dir("base/to/dir");
  fixture.make_file("base/else/f", "1");
  fixture.make_symlink("../else", "base/to/away");
  const auto unpack = [&](const std::vector<TarMember>& members) -> CopyFixture& {
    write_tar(fixture.path_of("src/x.tar"), members);
    fixture.set_sources({"x.tar"}, "/to");
    fixture.job.sources[0].unpack = true;
    return fixture;
  };
  auto layer = unpack({{"new", "", "", "old"}, {"in/other", "", "", "new"}}).layer();
  CHECK(fixture.order == Paths{"to/", "to/in/", "to/in/other", "to/new", "to/old"});
  CHECK(layer["to/in/other"].content == "as it was");
  CHECK(layer["to/in/other"].mode == (S_IFREG | 0640));
  CHECK(layer["to/in/other"].uid == 5);
  for (const char* path : {"to/new", "to/old"}) CHECK(layer[path].hard_link == "to/in/other");
  layer = unpack({{"new", "", "", "old"}, {"old", "replaced"}}).layer();
  CHECK(layer["to/new"].content == "as it was");
  CHECK(layer["to/old"].content == "replaced");
  CHECK(layer["to/old"].hard_link.empty());
  layer = unpack({{"same", "", "", "link"}}).layer();
  CHECK(layer["to/link"].link == "old");
  CHECK(layer["to/same"].hard_link == "to/link");
  layer = unpack({{"f", "", "", "away/f"}}).layer();
  CHECK(layer["else/f"].content == "1");
  CHECK(layer["to/f"].hard_link == "else/f");
  CHECK(unpack({{"x", "", "", "dir"}}).error() == "x.tar: link dir /to/x: no such file or directory");
  CHECK(unpack({{".wh.x", "", "", "old"}}).error().find("begins with .wh.") != std::string::npos);
  CHECK(fixture.digest());
}

TEST_CASE("copy: a bomb is refused before it is written") {
  CopyFixture fixture;
  write_tar(fixture.path_of("src/x.tar"), {{"zeros", std::string(80 << 20, '\0')}},
            archive_write_add_filter_bzip2);
  fixture.set_sources({"x.tar"}, "/to");
  fixture.job.sources[0].unpack = true;
  CHECK(fixture.error() == "x.tar: the archive expands to more than 2000 times its compressed size");
}

}  // namespace panal
