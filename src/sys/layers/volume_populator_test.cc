#include "sys/layers/volume_populator.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "base/fd.h"
#include "io/loop_test.h"

namespace panal {

namespace {

struct PopulatorFixture {
  const std::string dir =
      std::filesystem::temp_directory_path() / ("panal-populate-" + std::to_string(::getpid()));
  const std::string volume = dir + "/volume";
  const std::string marker = dir + "/.filling-volume";
  test::ImmediateLoop loop;
  Result<> copy_result;

  PopulatorFixture() {
    REQUIRE(make_dirs(dir + "/root/data"));
    REQUIRE(make_dirs(volume));
  }
  ~PopulatorFixture() { (void)remove_tree(dir); }

  bool populate() {
    VolumePopulator populator(loop, [this](std::string, std::string, std::string target) -> Task<Result<>> {
      CO_TRYV(write_file(target + "/copied", ""));
      co_return copy_result;
    });
    bool succeeded = false;
    const auto run = [&]() -> Task<void> {
      const Result<> result = co_await populator.populate(dir + "/root", "/data", volume);
      succeeded = result.has_value();
    };
    Scope scope;
    scope.spawn(run());
    return succeeded;
  }
};

}  // namespace

TEST_CASE_FIXTURE(PopulatorFixture,
                  "volume populator: a volume with data is kept, but an interrupted copy is replaced") {
  REQUIRE(write_file(volume + "/existing", ""));
  CHECK(populate());
  CHECK(list_dir_or_empty(volume) == std::vector<std::string>{"existing"});

  REQUIRE(write_file(marker, ""));
  CHECK(populate());
  CHECK(list_dir_or_empty(volume) == std::vector<std::string>{"copied"});
  CHECK(!exists(marker));
}

TEST_CASE_FIXTURE(PopulatorFixture, "volume populator: a failed copy leaves the volume empty") {
  copy_result = fail(Code::kInternal, "no space left on device");
  CHECK(!populate());
  CHECK(list_dir_or_empty(volume).empty());
  CHECK(!exists(marker));
}

}  // namespace panal
