#include "sys/disk/file_remover.h"

#include "io/loop_test.h"
#include "sim/disk.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a crash while compacted segments are deleted leaves no gap before the live log") {
  const std::vector<std::string> segments = {"/raft/1", "/raft/2", "/raft/3"};
  bool has_finished = false;
  for (uint64_t calls = 0; !has_finished; ++calls) {
    const auto files = std::make_shared<sim::SimFiles>(sim::Random(calls));
    for (const std::string& path : segments) REQUIRE(files->create(path));
    REQUIRE(files->sync_dir("/raft"));
    test::ManualLoop loop;
    FileRemover remover(loop, files, "/raft");
    for (const std::string& path : segments) remover.add(path);

    files->freeze_after(calls);
    has_finished = remover.finish().has_value();
    files->reboot(/*power_lost=*/true);
    CHECK(std::ranges::is_sorted(segments, {}, [&](const std::string& path) { return files->exists(path); }));
    if (has_finished) CHECK(!files->exists(segments.back()));
  }
}

}  // namespace panal
