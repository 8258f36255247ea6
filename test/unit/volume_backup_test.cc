// Writes and restores backups on real files, and exchanges archives with GNU tar.
#include <fcntl.h>

#include <cstdlib>

#include "unit/volume_trees.h"
#include "unpack/volume/backup_format.h"
#include "unpack/volume/backup_reader.h"
#include "unpack/volume/backup_writer.h"

#include <doctest/doctest.h>  // It comes last, because base/check.h defines CHECK too.

namespace panal {
namespace {

const bool kBackupNeedsRoot = ::geteuid() != 0;

struct BackupFixture {
  test::ScratchDirectory scratch;
  const std::string source = scratch.make("source"), target = scratch.path() + "/target";

  // Runs in the scratch directory.
  bool shell(const std::string& command) const {
    // NOLINTNEXTLINE(cert-env33-c): the commands are constants of the tests.
    return std::system(("cd " + scratch.path() + " && " + command).c_str()) == 0;
  }
  void back_up(const std::string& label = "label") const {
    TreeVersion version = TreeVersion::open({.live_dir = source}, OwnerMap(), scratch.path()).value();
    const Fd file(::open((scratch.path() + "/backup.tar.zst").c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0600));
    REQUIRE(write_backup(version, file.get(), label));
  }
  TreeBuilder empty_target() const {
    REQUIRE(remove_tree(target));
    return {ConfinedTree::open(scratch.make("target")).value(), {}};
  }
  // Returns the error's message, or "".
  std::string restore(const std::string& name) const {
    const Fd file(::open((scratch.path() + "/" + name).c_str(), O_RDONLY));
    ArchiveInput input(file.get());
    TreeBuilder builder = empty_target();
    const auto read = read_backup(input, &builder);
    if (!read) return read.error().message;
    REQUIRE(builder.finish());
    return "";
  }
  std::string difference() const {
    return test::first_difference(test::describe_tree(source), test::describe_tree(target));
  }
};

}  // namespace

TEST_CASE_FIXTURE(BackupFixture, "volume backup: a restore and a copy equal a random source" *
                                     doctest::skip(kBackupNeedsRoot)) {
  const char* setting = std::getenv("PANAL_VOLUME_SEEDS");
  for (int64_t seed = 1; seed <= parse_int(setting ? setting : "").value_or(4); ++seed) {
    CAPTURE(seed);
    REQUIRE(remove_tree(source));
    test::TreeMutator(scratch.make("source"), seed).mutate(120);
    back_up();
    REQUIRE(restore("backup.tar.zst") == "");
    REQUIRE(difference() == "");

    TreeVersion version = TreeVersion::open({.live_dir = source}, OwnerMap(), scratch.path()).value();
    TreeBuilder builder = empty_target();
    REQUIRE(builder.add_copy_of(version));
    REQUIRE(builder.finish());
    REQUIRE(difference() == "");
  }
}

TEST_CASE_FIXTURE(BackupFixture,
                  "volume backup: GNU tar and sha256sum read it" * doctest::skip(kBackupNeedsRoot)) {
  REQUIRE(shell(
      "cd source && mkdir dir && echo text > 'dir/a\\b' && ln 'dir/a\\b' link && ln -s dir symlink && mkfifo "
      "fifo && "
      "truncate -s 3M hole && truncate -s 2M sparse && echo middle >> sparse && truncate -s 4M sparse && "
      "chown 999:70 link && setfattr -n user.color -v amber link && setfacl -m u:1234:rw link && "
      "setfacl -d -m g:77:rx dir"));
  back_up();
  REQUIRE(
      shell("mkdir target && tar --acls --xattrs -xf backup.tar.zst -C target 2> noise && test ! -s noise && "
            "cd target && "
            "sha256sum --quiet -c .panal-backup.sha256 && rm .panal-backup.sha256 && touch -r ../source ."));
  CHECK(difference() == "");
  CHECK(shell("test $(du -sk target | cut -f1) -lt 200"));
  REQUIRE(restore("backup.tar.zst") == "");
  CHECK(shell("test $(du -sk target | cut -f1) -lt 200"));
}

TEST_CASE_FIXTURE(BackupFixture, "volume backup: a restore accepts the archives of GNU tar" *
                                     doctest::skip(kBackupNeedsRoot)) {
  REQUIRE(shell(
      "cd source && mkdir dir && echo text > dir/file && ln dir/file link && truncate -s 1M hole && "
      "echo mine > .panal-backup.sha256 && chown 999:70 . link && find . -exec touch -d @1700000000 {} +"));
  for (const std::string options : {"", "-z", "--zstd", "--sparse", "--format=ustar"}) {
    CAPTURE(options);
    REQUIRE(shell("tar " + options + " -cf archive -C source ."));
    CHECK(restore("archive") == "");
    CHECK(difference() == "");
  }
  REQUIRE(shell("setfacl -m u:4321:r,u:root:w source/link && tar --acls -cf archive -C source ."));
  CHECK(restore("archive") == "");
  CHECK(difference() == "");
  // A file of the volume may have the name of the checksums.
  back_up();
  CHECK(restore("backup.tar.zst") == "");
  CHECK(difference() == "");

  REQUIRE(shell("tar -cf archive source/dir/file source/dir/file"));
  CHECK(restore("archive") == "");
  CHECK(read_file(target + "/source/dir/file").value_or("") == "text\n");
}

TEST_CASE_FIXTURE(BackupFixture,
                  "volume backup: its label is found at its start" * doctest::skip(kBackupNeedsRoot)) {
  const auto read_with = [&](const std::string& name, const auto& read) {
    const Fd file(::open((scratch.path() + "/" + name).c_str(), O_RDONLY));
    ArchiveInput input(file.get());
    return read(input);
  };
  const auto check = [](ArchiveInput& input) { return read_backup(input, nullptr).value(); };
  REQUIRE(write_file(source + "/file", test::random_bytes(1, 2 << 20)));
  for (const std::string& label : {std::string(), test::random_bytes(2, kMaxBackupLabelBytes)}) {
    back_up(label);
    REQUIRE(shell("head -c 1000000 backup.tar.zst > start"));
    CHECK((read_with("start", read_backup_label) == label));
    const BackupResult checked = read_with("backup.tar.zst", check);
    CHECK(checked.is_panal_backup);
    CHECK((checked.label == label));
  }
  REQUIRE(
      shell("tar --format=pax --pax-option comment:=panal-label:eA== -cf foreign -C source . && : > empty"));
  for (const char* name : {"foreign", "empty", "source/file"})
    CHECK(read_with(name, read_backup_label).empty());
  CHECK_FALSE(read_with("foreign", check).is_panal_backup);
}

TEST_CASE_FIXTURE(BackupFixture, "volume backup: an image is rejected, but not a volume that holds one" *
                                     doctest::skip(kBackupNeedsRoot)) {
  const std::string id(64, 'a');
  REQUIRE(shell("cd source && mkdir -p blobs/sha256 " + id + " && touch blobs/sha256/" + id + " " + id +
                "/layer.tar " + id + ".json index.json manifest.json oci-layout repositories"));
  for (const std::string& names :
       {std::string("blobs index.json manifest.json oci-layout repositories"),
        std::string("blobs index.json oci-layout"), id + " " + id + ".json manifest.json"}) {
    REQUIRE(shell("tar -cf archive -C source " + names));
    CHECK(restore("archive").contains("is an image"));
  }
  for (const std::string names : {".", "manifest.json index.json"}) {
    REQUIRE(shell("tar -cf archive -C source " + names));
    CHECK(restore("archive") == "");
  }
  back_up();
  CHECK(restore("backup.tar.zst") == "");
}

TEST_CASE_FIXTURE(BackupFixture,
                  "volume backup: a bad archive is rejected" * doctest::skip(kBackupNeedsRoot)) {
  REQUIRE(write_file(source + "/a", "precious"));
  REQUIRE(write_file(source + "/b", test::random_bytes(1, 5000)));
  back_up();
  REQUIRE(
      shell("zstd -q -d backup.tar.zst && tar -cf plain.tar -C source a b && mkdir outside links && ln -s "
            "../outside links/dir"));
  const std::vector<std::pair<std::string, std::string>> cases{
      {": > bad", "is empty"},
      {"head -c 10240 /dev/zero > bad", "is empty"},
      {"echo 'SELECT 1;' > bad", "not a tar archive"},
      {"head -c -2 backup.tar.zst > bad", ""},
      {"sed s/precious/vandaled/ backup.tar > bad", "the SHA-256 of ./a is wrong"},
      {"head -c 1024 plain.tar > bad", "ends early"},
      {"head -c 600 plain.tar > bad", "damaged or incomplete"},
      {"head -c 3000 plain.tar > bad", "damaged or incomplete"},
      {"gzip < plain.tar | head -c -20 > bad", ""},
      {"tar -Pcf bad --transform 's,^,../outside/,' -C source a", "outside the volume"},
      {"tar -cf bad -C links dir && tar -rf bad --transform 's,^,dir/,' -C source a", "below a symlink"},
  };
  for (const auto& [command, expected] : cases) {
    REQUIRE(shell(command));
    const std::string error = restore("bad");
    CHECK_MESSAGE((!error.empty() && error.contains(expected)), (command + ": " + error));
  }
  CHECK(list_dir_or_empty(scratch.path() + "/outside").empty());
}

}  // namespace panal
