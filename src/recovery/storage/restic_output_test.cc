#include "recovery/storage/restic_output.h"

namespace panal {

static Error explained(std::string text) { return explain_restic_error({Code::kInternal, std::move(text)}); }

TEST_CASE("restic output: only a definite answer means that a repository is missing") {
  const std::string question =
      "\nIs there a repository at the following location?\nrest:http://ana:secret@host/a";
  CHECK(explained("Fatal: unable to open config file: Stat: The specified key does not exist." + question)
            .is(kRepositoryMissing));
  const Error denied = explained("Fatal: unable to open config file: Stat: Access Denied." + question);
  CHECK(!denied.is(kRepositoryMissing));
  CHECK(denied.message == "unable to open config file: Stat: Access Denied");
  CHECK(!explained("Fatal: unable to open config file: dial tcp: lookup s3: no such host")
             .is(kRepositoryMissing));
}

TEST_CASE("restic output: a backup may lack only files that have vanished") {
  const std::string vanished =
      R"({"message_type":"error","error":{"Op":"lstat","Path":"/data/a","Err":2},"item":"/data/a"})"
      "\n";
  const std::string unreadable =
      R"({"message_type":"error","error":{"message":"read /data/b: input/output error"}})"
      "\n";
  const std::string warning = "Warning: at least one source file could not be read\n";
  CHECK(explained(vanished + warning).is(kFilesVanished));
  CHECK(!explained(vanished + unreadable + warning).is(kFilesVanished));
  CHECK(!explained(vanished).is(kFilesVanished));
}

TEST_CASE("restic output: a full disk of the node is not a full target") {
  for (const char* text : {"write /repository/locks/1-tmp-2: no space left on device",
                           "sync /repository/data/1: disk quota exceeded", "sftp: no space left on device",
                           "client.PutObject: Bucket quota exceeded",
                           "server response unexpected: 507 Insufficient Storage (507)"})
    CHECK(explained(text).is(kTargetFull));
  for (const char* text : {"write /cache/restic-temp-pack-1: no space left on device",
                           "write /restore/data/a: no space left on device",
                           "write /var/lib/panal/layers/a: no space left on device",
                           "open /repository/locks/1: permission denied"})
    CHECK(!explained(text).is(kTargetFull));
}

TEST_CASE("restic output: a full cache is named as the data root") {
  CHECK(explained("write /cache/restic-temp-pack-1: no space left on device").message ==
        "the disk of the data root is full: write /cache/restic-temp-pack-1: no space left on device");
  for (const char* text :
       {"write /repository/locks/1-tmp-2: no space left on device",
        "write /restore/data/cache/a: no space left on device", "open /cache/index/1: permission denied"})
    CHECK(explained(text).message == text);
}

TEST_CASE("restic output: retries are reported once") {
  CHECK(explained(
            "Save(<data/1>) returned error, retrying after 1s: disk full\n"
            "Save(<data/2>) returned error, retrying after 2.5s: disk full\nFatal: unable to save snapshot")
            .message == "disk full; unable to save snapshot");
}

TEST_CASE("restic output: a restore may lack only extended attributes") {
  const auto is_accepted = [](const std::string& text) {
    RestoreErrors errors;
    errors.append(text.substr(0, 30));
    errors.append(text.substr(30));
    return errors.are_all_about_attributes();
  };
  const std::string label =
      "ignoring error for /data/a: xattr.LRemove /restore/data/a security.selinux: permission denied\n";
  const std::string lost = "ignoring error for /data/b: xattr.LSet b: no space left on device\n";
  CHECK(is_accepted(label + label + "Fatal: There were 2 errors\n\n"));
  CHECK(!is_accepted(label + lost + "Fatal: There were 2 errors\n"));
  CHECK(!is_accepted(label));
}

}  // namespace panal
