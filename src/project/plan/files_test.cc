#include "project/plan/files.h"

#include <doctest/doctest.h>

namespace panal::project {

TEST_CASE("project files: the three versions of a file decide what happens to it") {
  using enum FileVerdict;
  const ReleaseFile sent{.version = "f2"}, env{.version = "f2", .is_env = true};
  const ReleaseFile seed{.version = "f2", .is_seed = true}, observed{.version = "f2", .is_observed = true};
  const FileRecord written{"f1", true}, found{"f1", false}, same{"f2", true};
  const FileFacts untouched{.on_disk = "f1", .record = written, .is_untouched = true};
  const FileFacts edited{.on_disk = "f9", .record = written};
  const struct {
    std::string situation;
    const ReleaseFile* wanted;
    FileFacts facts;
    FileVerdict verdict;
  } rows[] = {
      {"a new file", &sent, {}, kWrite},
      {"a file that nobody has changed", &sent, untouched, kWrite},
      {"an env file that nobody has changed", &env, untouched, kWrite},
      {"the same edit on both sides", &sent, {.on_disk = "f2", .record = written}, kWrite},
      {"different edits on both sides", &sent, edited, kOverwrite},
      {"different edits of an env file", &env, edited, kWithhold},
      {"an edit on the node alone", &sent, {.on_disk = "f9", .record = same}, kKeep},
      {"the same, of a file that the sender names",
       &sent,
       {.on_disk = "f9", .record = same, .is_named = true},
       kOverwrite},
      {"an unknown file", &sent, {.on_disk = "f9"}, kOverwrite},
      {"an unknown file in a writable mount",
       &sent,
       {.on_disk = "f9", .is_in_writable_mount = true},
       kWithhold},
      {"a sent file that a container has changed",
       &sent,
       {.on_disk = "f9", .record = written, .is_in_writable_mount = true},
       kOverwrite},
      {"an absent seed", &seed, {}, kWrite},
      {"a seed that has become data", &seed, untouched, kKeep},
      {"a person's file that they have changed", &observed, edited, kKeep},
      {"a person's file that they have deleted", &observed, {}, kKeep},
      {"the same, in a restore", &observed, {.is_restored = true}, kWrite},
      {"a dropped file that Panal has created", nullptr, untouched, kWrite},
      {"a dropped file that someone has edited", nullptr, edited, kKeep},
      {"a dropped file that was there before",
       nullptr,
       {.on_disk = "f1", .record = found, .is_untouched = true},
       kKeep},
      {"the same, which the last release has sent",
       nullptr,
       {.on_disk = "f1", .record = FileRecord{"f1", false, true}, .is_untouched = true},
       kWrite},
      {"that in a rollback",
       nullptr,
       {.on_disk = "f1", .record = FileRecord{"f1", false, true}, .is_untouched = true, .goes_back = true},
       kKeep},
      {"a dropped file outside the directory",
       nullptr,
       {.on_disk = "f1", .record = written, .is_untouched = true, .is_in_directory = false},
       kKeep},
  };
  for (const auto& row : rows) {
    CAPTURE(row.situation);
    CHECK(judge_file(row.wanted, row.facts) == row.verdict);
  }
}

}  // namespace panal::project
