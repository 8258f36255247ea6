#include <functional>

#include "unpack/copy/copy_test.h"

namespace panal {

using namespace copy_test;

// Creates sources with a checkpoint after "b" and one after "d", and adds those to the job.
static void make_checkpointed_sources(CopyFixture& fixture) {
  for (const char* name : {"src/a/file", "src/c", "src/e"}) fixture.make_file(name, "1");
  for (const char* name : {"src/b", "src/d"}) fixture.make_file(name, std::string(4 << 20, 'x'));
  fixture.set_sources({"."}, "/x/");
  // A file gets no checkpoint within the clock tick of its last change.
  for (int i = 0; i < 1000 && fixture.job.checkpoints.size() < 2; ++i)
    fixture.job.checkpoints = fixture.digest().value().checkpoints;
  REQUIRE(fixture.job.checkpoints.size() == 2);
}

TEST_CASE("copy: checkpoints never hide a change from the digest") {
  // make_file() keeps the inode and the mtime of an existing file.
  const std::vector<std::function<void(CopyFixture&)>> changes = {
      [](CopyFixture& f) { f.make_file("src/a/file", "2"); },
      [](CopyFixture& f) { f.make_file("src/c", "2"); },
      [](CopyFixture& f) { f.make_file("src/e", "2"); },
      [](CopyFixture& f) { f.make_file("src/cc"); },
      [](CopyFixture& f) { f.make_dir("src/a", 0711); },
      [](CopyFixture& f) { f.make_symlink("b", "src/bb"); },
      [](CopyFixture& f) { f.job.trees[0].ignore = {"d", "e"}; },
      [](CopyFixture& f) { REQUIRE(remove_tree(f.path_of("src/c"))); }};
  for (const auto& change : changes) {
    CopyFixture fixture;
    make_checkpointed_sources(fixture);
    const std::string before = fixture.digest().value().digest;
    change(fixture);
    const CopyDigestLine resumed = fixture.digest().value();
    CHECK(resumed.digest != before);
    fixture.job.checkpoints = resumed.checkpoints;
    CHECK(fixture.digest().value().digest == resumed.digest);
    fixture.job.checkpoints.clear();
    CHECK(fixture.digest().value().digest == resumed.digest);
  }
}

TEST_CASE("copy: the digest resumes from the last checkpoint before a change") {
  CopyFixture fixture;
  make_checkpointed_sources(fixture);
  fixture.set_time("src/a", 3);  // Every transfer of a context sets the times of its directories.
  fixture.make_file("src/c", "2");
  const std::string expected = fixture.digest().value().digest;
  // A wrong state changes the result only if it is used.
  fixture.job.checkpoints[0].state = fixture.job.checkpoints[1].state;
  CHECK(fixture.digest().value().digest != expected);

  fixture.job.trees[0].is_stage = true;
  CHECK(fixture.digest().value().checkpoints.empty());
}

}  // namespace panal
