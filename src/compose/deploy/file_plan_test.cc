#include "compose/deploy/file_plan.h"

#include <doctest/doctest.h>

#include <random>
#include <set>

namespace panal::compose {

namespace {

struct PlannedFile {
  std::string on_disk = {};
  FileRecord record = {};
  std::set<std::string> saved = {};

  FileOutcome apply(const WantedFile& wanted, FileDirection direction = FileDirection::kForward) {
    const FileOutcome outcome = plan_file(wanted, record, on_disk, direction, /*is_own=*/true);
    if (outcome.saves_copy) saved.insert(on_disk);
    on_disk = outcome.on_disk;
    record = outcome.record;
    return outcome;
  }
};

}  // namespace

TEST_CASE("file plan: a change at home stays until the sender changes the file too") {
  PlannedFile file;
  CHECK(file.apply({"f1"}).restarts);
  file.on_disk = "fedited";
  CHECK_FALSE(file.apply({"f1"}).restarts);
  CHECK(file.on_disk == "fedited");
  CHECK(file.apply({"f2"}).saves_copy);
  file.apply({"f1"}, FileDirection::kBack);
  CHECK(file.on_disk == "fedited");
  file.apply({.version = "f1", .is_input = true});
  CHECK(file.on_disk == "f1");
}

TEST_CASE("file plan: it deletes only what it has written, and a seed belongs to the home") {
  PlannedFile written, found{"f1"}, seed;
  for (PlannedFile* file : {&written, &found}) {
    file->apply({"f1"});
    file->apply({});
  }
  CHECK(written.on_disk.empty());
  CHECK(found.on_disk == "f1");
  for (const char* version : {"f1", "f2"}) seed.apply({.version = version, .is_seed = true});
  seed.apply({});
  CHECK(seed.on_disk == "f1");
}

TEST_CASE("file plan: no edit is lost, and going back restores the disk") {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    CAPTURE(seed);
    std::minstd_rand random(seed + 1);
    const auto pick = [&random] { return std::vector<std::string>{"", "f1", "f2", "f3"}[random() % 4]; };
    PlannedFile file{pick()};
    for (int step = 0; step < 10; ++step) {
      const std::string edit = random() % 3 == 0 ? "fedit" + std::to_string(step) : "";
      if (!edit.empty()) file.on_disk = edit;
      const PlannedFile before = file;
      const WantedFile wanted{pick(), random() % 2 == 0};
      file.apply(wanted);
      CHECK((edit.empty() || file.on_disk == edit || file.saved.contains(edit)));
      if (random() % 2 == 0 || wanted.version == before.record.version || before.on_disk.empty()) continue;
      file.apply({before.record.version}, FileDirection::kBack);
      CHECK(file.on_disk == before.on_disk);
    }
  }
}

}  // namespace panal::compose
