#include "migration/old_copies.h"

#include <sys/stat.h>

#include "base/fd.h"
#include "migration/files.h"

namespace panal::migration {

TEST_CASE("migration old copies: what is written after the switch is found and kept") {
  Journal journal;
  journal.docker_root = "/tmp/panal-copies.XXXXXX";
  REQUIRE(::mkdtemp(journal.docker_root.data()) != nullptr);
  journal.copied_volumes = {"photos", "removed"};
  const std::string volume = journal.docker_root + "/volumes/photos", original = volume + "/_data";
  REQUIRE(make_dirs(original));
  REQUIRE(write_file(original + "/old", "old"));
  struct stat status{};
  REQUIRE(::stat((original + "/old").c_str(), &status) == 0);
  const int64_t written_ns = status.st_ctim.tv_sec * 1'000'000'000 + status.st_ctim.tv_nsec;
  const auto changed_at = [&journal](int64_t switch_time_ns) {
    journal.switch_time_ns = switch_time_ns;
    const auto changed = find_changed_copies(journal);
    REQUIRE(changed);
    return changed->empty() ? "" : changed->back().example;
  };

  // An earlier release has left the copy in its place.
  CHECK(changed_at(written_ns) == "");
  CHECK(changed_at(written_ns - 1) == original + "/old");

  for (int attempt = 0; attempt < 2; ++attempt) REQUIRE(set_old_copies_aside(journal));
  CHECK_FALSE(may_exist(original));
  CHECK(changed_at(written_ns) == "");
  CHECK(changed_at(written_ns - 1) == docker_volume_data(journal, "photos") + "/old");

  REQUIRE(make_dirs(original));
  REQUIRE(write_file(original + "/new", "new"));
  CHECK(changed_at(std::numeric_limits<int64_t>::max()) == original + "/new");
  for (int attempt = 0; attempt < 2; ++attempt) REQUIRE(restore_old_copies(journal));
  CHECK(exists(original + "/old"));
  CHECK(exists(volume + "/" + *read_names(volume)->rbegin() + "/new"));
  CHECK(remove_tree(journal.docker_root));
}

}  // namespace panal::migration
