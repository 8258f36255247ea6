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

TEST_CASE("restic output: the entries that a backup has skipped") {
  const auto skipped = [](const std::string& error, const std::string& item = "/data/a") {
    return parse_skipped_entries("subprocess ssh: Welcome\n{\"message_type\":\"error\",\"error\":" + error +
                                 ",\"during\":\"archival\",\"item\":\"" + item +
                                 "\"}\nWarning: at least one source file could not be read\n");
  };
  CHECK(skipped(R"({"Op":"lstat","Path":"/data/a","Err":2})").empty());
  CHECK(skipped(R"({"message":"lstat /data/a: no such file or directory"})").empty());
  CHECK(skipped(R"({"Op":"read","Path":"/data/a","Err":5})").at(0).error.contains("input/output error"));
  CHECK(skipped(R"({"message":"read /data/a: input/output error"})").at(0).path == "/a");
  CHECK((skipped("{}").at(0).error.empty() && skipped("{}").at(0).path == "/a"));
  CHECK(skipped("{}", "/data/\\ufffd").at(0).path.empty());
  CHECK(parse_skipped_entries("a list without its end").size() == 1);
}

TEST_CASE("restic output: only wrong or missing data is damage") {
  for (const char* text :
       {"Pack ID does not match, want 96ff, got 29ea", "pack 96ff: does not exist",
        "pack 96ff: unexpected file size: got 1000, expected 300127",
        "error for tree cf7d:\n  decrypting blob cf7d failed: ciphertext verification failed",
        "error: error loading index 5e7f: load <index/5e7f>: invalid data returned",
        "error for tree f164:\n  id f164 not found in repository",
        "download error: read /repository/data/96/96ff: input/output error"})
    CHECK_MESSAGE(explained(text + std::string("\nFatal: repository contains errors")).is(kRepositoryDamaged),
                  text);
  for (const char* text : {"pack 96ff failed to download: unexpected HTTP response (503)",
                           "download error: connection lost", "write /cache/a: input/output error"})
    CHECK_MESSAGE(!explained(text + std::string("\nFatal: repository contains errors")).reason, text);
}

TEST_CASE("restic output: ssh's banners and warnings do not hide its error") {
  const auto ssh_error = [](const std::vector<std::string>& lines) {
    std::string text;
    for (const std::string& line : lines) text += "subprocess ssh: " + line + "\n";
    return explained(text + "Fatal: unable to start the sftp session, error: EOF");
  };
  const std::string denied = "ana@nas: Permission denied (publickey).";
  for (const char* line : {"Authorized use only.", "@@@@@@@@", "** WARNING: connection is not using a"}) {
    const Error error = ssh_error({line, denied});
    CHECK((error.message == "ssh: " + denied && !error.reason));
  }
  CHECK(ssh_error({"@@@@@@@@", "Host key verification failed."}).message.contains("server has another host"));
  CHECK(ssh_error({"ssh: connect to host nas port 22: Connection refused"}).is(kSshRefused));
  CHECK(ssh_error({"kex_exchange_identification: read", "Connection reset by nas port 22"}).is(kSshRefused));
  CHECK(ssh_error({}).is(kSshRefused));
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
