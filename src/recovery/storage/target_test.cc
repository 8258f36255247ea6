#include "recovery/storage/target.h"

#include "base/text.h"
#include "swarm/testing/seeded_entropy_test.h"

namespace panal {

TEST_CASE("backup target: an address is normalized, or the error shows its form") {
  CHECK(parse_target_url(" S3:https://host:9000/bucket/a/ ") == "s3:https://host:9000/bucket/a");
  CHECK(parse_target_url("/mnt//nas/../usb/") == "/mnt/usb");
  CHECK(parse_target_url("sftp://ana@host:2222//srv") == "sftp://ana@host:2222//srv");
  for (const char* text :
       {"", "/", "nas", "s3://bucket", "s3:https://host", "b2:bucket", "sftp:host:/srv", "sftp:ana@host",
        "sftp:ana@-oProxyCommand=x:/srv", "sftp:ana:secret@host:/srv", "rest:host/a", "/a\nb"})
    CHECK_MESSAGE(!parse_target_url(text), text);
  CHECK(!parse_target_url("rest:https://ana:secret@host/a").error().message.contains("secret"));
}

TEST_CASE("backup target: credentials may be saved in any usual way") {
  const auto expected = parse_target("s3:host/b", "AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b=\n");
  REQUIRE(expected);
  for (const char* text : {"\xef\xbb\xbf"
                           "AWS_ACCESS_KEY_ID=a\r\nAWS_SECRET_ACCESS_KEY=b=",
                           "# keys\rexport AWS_ACCESS_KEY_ID='a'\rexport AWS_SECRET_ACCESS_KEY=\"b=\"\r",
                           "[default]\naws_access_key_id = a\n\naws_secret_access_key = b=\n"})
    CHECK(parse_target("s3:host/b", text) == *expected);
  CHECK(parse_target("sftp:a@b:c", "-----BEGIN PRIVATE KEY-----\r\nx")->ssh_key ==
        "-----BEGIN PRIVATE KEY-----\nx\n");

  const auto error_of = [](const char* text) { return parse_target("s3:host/b", text).error().message; };
  CHECK(error_of("AWS_ACCESS_KEY_ID=a\n").contains("AWS_SECRET_ACCESS_KEY"));
  CHECK(error_of("[a]\naws_access_key_id=a\n[b]\naws_access_key_id=b\n").contains("one profile"));
  CHECK(error_of("\nRESTIC_PASSWORD_COMMAND=secret").starts_with("line 2 "));
  CHECK(!error_of("secret").contains("secret"));
}

TEST_CASE("backup target: credentials may have comments and the settings of other programs") {
  const auto secret_of = [](const std::string& value) {
    const std::string others = "output = json\nexport RESTIC_REPOSITORY=s3:other/c\nAWS_ACCESS_KEY_ID=a\n";
    return parse_target("s3:host/b", others + "AWS_SECRET_ACCESS_KEY=" + value)
        .value()
        .env.at("AWS_SECRET_ACCESS_KEY");
  };
  CHECK(secret_of("b  # the key") == "b");
  CHECK(secret_of("\u00a0 'b'\u00a0") == "b");
  CHECK(secret_of("b\u00a0# the key") == "b");
  CHECK(secret_of("#b#c") == "#b#c");
  CHECK(secret_of("'b #c'") == "b #c");
  CHECK(secret_of("'b #c'\t# the 'key'") == "b #c");

  const auto password_of = [](const std::string& value) {
    const std::string text = "RESTIC_REST_USERNAME=a\nRESTIC_REST_PASSWORD=" + value;
    return parse_target("rest:https://host/b", text).value().env.at("RESTIC_REST_PASSWORD");
  };
  CHECK(password_of("number #1") == "number #1");
  CHECK(password_of("\"b\" # the password") == "b");
  CHECK(parse_target("s3:host/b", "RESTIC_PASSWORD=b").error().message.contains("recovery key"));
}

TEST_CASE("backup target: a recovery key can be typed from paper") {
  test::SeededEntropy random(1);
  for (int i = 0; i < 100; ++i) {
    const std::string key = generate_recovery_key(random);
    std::string typed = lower(key.substr(6));
    for (char& c : typed) c = c == '0' ? 'o' : c == '1' ? 'l' : c == '-' ? ' ' : c;
    CHECK(parse_recovery_key(typed + "\r\n") == key);
    CHECK(!parse_recovery_key(key.substr(0, key.size() - 1)));
  }
}

TEST_CASE("backup target: a recovery key can be copied from a notes program") {
  const std::string key = "PANAL-0123-4567-89AB-CDEF-GHJK-MNPQ-RSTV-WXYZ";
  // An en dash, a non-breaking hyphen, a no-break space and a zero-width space.
  for (const std::string_view separator : {"\xe2\x80\x93", "\xe2\x80\x91", "\xc2\xa0", "\xe2\x80\x8b"})
    CHECK(parse_recovery_key(join(split(key + "-", '-'), separator)) == key);
  CHECK(!parse_recovery_key(key.substr(0, key.size() - 1) + "\xc5\xbd"));  // Z with a caron
}

}  // namespace panal
