#include "image/url.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("URLs: the target of a redirect") {
  const std::string url = "https://host.test/a/b?x=http://y/z";
  CHECK(redirect_target(url, "HTTP://other.test/c?d#e").value() == "http://other.test/c?d");
  CHECK(redirect_target(url, "//other.test/c").value() == "https://other.test/c");
  CHECK(redirect_target(url, "/c:d").value() == "https://host.test/c:d");
  CHECK(redirect_target(url, "c?next=http://e").value() == "https://host.test/a/c?next=http://e");
  CHECK(redirect_target(url, "?page=2").value() == "https://host.test/a/b?page=2");
  CHECK(redirect_target("http://host.test", "c").value() == "http://host.test/c");
  CHECK(redirect_target(url, "/my caf\xc3\xa9").value() == "https://host.test/my%20caf%C3%A9");
  for (const char* location : {"file:///etc/hostname", "ftp://host.test/", "https://", "http://host.test:x/"})
    CHECK_FALSE(redirect_target(url, location));
}

TEST_CASE("upload locations are resolved against the request URL") {
  const std::string url = "http://host:5000/v2/a/blobs/uploads/";
  CHECK(resolve_location(url, "https://other/x?y=z") == "https://other/x?y=z");
  CHECK(resolve_location(url, "/v2/up?s=1") == "http://host:5000/v2/up?s=1");
  CHECK(resolve_location(url, "//other/x") == "http://other/x");
  CHECK(resolve_location(url, "id?s=1") == "http://host:5000/v2/a/blobs/uploads/id?s=1");
  CHECK(resolve_location(url + "id?s=1", "?s=2") == "http://host:5000/v2/a/blobs/uploads/id?s=2");
  CHECK(resolve_location("http://host:5000", "id") == "http://host:5000/id");
  CHECK(add_query("http://h/u?s=1", "digest", "sha256:a").starts_with("http://h/u?s=1&digest=sha256%3"));
  CHECK(origin_of("HTTPS://Host/x") == "https://host:443");
  CHECK(origin_of("http://u:p@host:81/x") == "http://host:81");
  CHECK(origin_of("http://[::1]/x") == "http://[::1]:80");
  CHECK(origin_of("nothing").empty());
}

TEST_CASE("URLs: credentials stay with their origin") {
  const std::string url = "http://user:secret@host.test/a";
  CHECK(redirect_target(url, "/b").value() == "http://user:secret@host.test/b");
  CHECK(redirect_target(url, "https://host.test/b").value() == "https://user:secret@host.test/b");
  CHECK(redirect_target(url, "//other.test/b").value() == "http://other.test/b");
  CHECK(may_share_credentials("https://host.test/a", "https://HOST.test:443/b"));
  for (const char* other : {"http://host.test/", "https://host.test:8443/", "https://sub.host.test/",
                            "https://host.test@other.test/", "https://a@host.test:443@other.test/"})
    CHECK_FALSE(may_share_credentials("https://host.test/a", other));
  CHECK(redacted_url("https://user:p@ss@host.test:81/a?signature=1") == "https://host.test:81/a");
}

TEST_CASE("URLs: the repository of a registry URL") {
  CHECK(repository_of("https://host.test/v2/") == "");
  CHECK(repository_of("https://host.test/v2/a/b/manifests/1") == "a/b");
  CHECK(repository_of("https://host.test/v2/a/manifests/b/blobs/uploads/?x=/tags/") == "a/manifests/b");
  CHECK_FALSE(repository_of("https://host.test/bucket/sha256/ab"));
  CHECK_FALSE(repository_of("https://host.test/docker/registry/v2/blobs/sha256/ab/data"));
}

}  // namespace panal
