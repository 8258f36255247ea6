#include "cli/home/local_mover.h"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

namespace panal::project {
namespace {

struct MovedData {
  MovedData() {
    char name[] = "/tmp/panal-data-XXXXXX";
    root = std::filesystem::canonical(::mkdtemp(name)).string();
    mover = home::make_local_mover(/*bin_dir=*/"", at("data-root"));
  }
  ~MovedData() { (void)remove_tree(root); }

  std::string at(const std::string& path) const { return root + "/" + path; }
  void write(const std::string& path) const {
    REQUIRE(make_dirs(at(path.substr(0, path.rfind('/')))));
    REQUIRE(write_file(at(path), path));
  }
  std::string read(const std::string& path) const { return read_file(at(path)).value_or("missing"); }

  std::string root;
  std::unique_ptr<DataMover> mover;
};

}  // namespace

TEST_CASE("local mover: an exchange can be repeated, and gives the live directory the copy's mode") {
  MovedData t;
  for (const char* path :
       {"live/db/table", "live/db/cache/file", "copy/data/db/table", "copy/data.panal-record"})
    t.write(path);
  REQUIRE(::chmod(t.at("copy/data").c_str(), 0751) == 0);
  for (int i = 0; i < 2; ++i) REQUIRE(t.mover->move(t.at("live"), t.at("aside/data"), {"db/cache"}));
  for (int i = 0; i < 2; ++i) REQUIRE(t.mover->move(t.at("copy/data"), t.at("live"), {"db/cache"}));
  CHECK(t.read("copy/data.panal-record") == "missing");
  for (int i = 0; i < 2; ++i) REQUIRE(t.mover->discard(t.at("copy")));
  REQUIRE(t.mover->move(t.at("copy/data"), t.at("live"), {"db/cache"}));

  CHECK(list_dir(t.root) == std::vector<std::string>{"aside", "live"});
  CHECK(t.read("live/db/table") == "copy/data/db/table");
  CHECK(t.read("live/db/cache/file") == "live/db/cache/file");
  CHECK(t.read("aside/data/db/table") == "live/db/table");
  CHECK(std::filesystem::status(t.at("live")).permissions() == std::filesystem::perms(0751));
}

TEST_CASE("local mover: a single file moves once, and replaces nothing") {
  MovedData t;
  t.write("live/db");
  t.write("copy/data");
  CHECK(!t.mover->move(t.at("copy/data"), t.at("live/db"), {}));
  for (int i = 0; i < 2; ++i) REQUIRE(t.mover->move(t.at("live/db"), t.at("aside/data"), {}));
  for (int i = 0; i < 2; ++i) REQUIRE(t.mover->move(t.at("copy/data"), t.at("live/db"), {}));
  CHECK(t.read("live/db") + " " + t.read("aside/data") == "copy/data live/db");
  CHECK(t.mover->move(t.at("absent"), t.at("other"), {}).error().code == Code::kNotFound);
}

TEST_CASE("local mover: only the data root may be a link") {
  MovedData t;
  t.write("live/file");
  t.write("target/copy/data/file");
  for (const char* name : {"link", "data-root"}) std::filesystem::create_symlink("target", t.at(name));
  CHECK(!t.mover->move(t.at("live"), t.at("link/aside/data"), {}));
  CHECK(!t.mover->move(t.at("link/copy/data"), t.at("new"), {}));
  CHECK(!t.mover->copy({t.at("live"), t.at("link/new")}, {}));
  CHECK(!t.mover->discard(t.at("link/copy")));
  REQUIRE(t.mover->discard(t.at("link")));
  CHECK(list_dir(t.at("target")) == std::vector<std::string>{"copy"});

  REQUIRE(t.mover->discard(t.at("data-root/copy")));
  CHECK(list_dir(t.at("target")) == std::vector<std::string>());
}

TEST_CASE("local mover: a place has no links, and its top is where its mount begins") {
  MovedData t;
  t.write("live/file");
  std::filesystem::create_symlink("live", t.at("link"));
  const Place place = t.mover->locate(t.at("link/file")).value();
  CHECK(place.path == t.at("live/file"));
  CHECK(place.top == t.mover->locate(t.root).value().top);
  CHECK(t.mover->locate(t.at("live/file/below")).error().code == Code::kNotFound);

  CHECK(t.mover->locate("/proc/self/status").value().top == "/proc");
  CHECK(std::ranges::count(t.mover->list_mount_points("/"), "/proc") == 1);
  CHECK(t.mover->list_mount_points(t.root).empty());
}

}  // namespace panal::project
