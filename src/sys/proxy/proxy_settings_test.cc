#include "sys/proxy/proxy_settings.h"

#include <doctest/doctest.h>

#include <map>

namespace panal {

TEST_CASE("proxy settings: NO_PROXY has Go's grammar") {
  struct Case {
    const char* no_proxy;
    HostPort target;
    bool direct;
  };
  const Case cases[] = {
      {"", {"registry.test", 443}, false},
      {"", {"localhost", 5000}, true},
      {"", {"127.8.9.1", 5000}, true},
      {"", {"::1", 5000}, true},
      {"", {"::ffff:127.0.0.1", 5000}, true},
      {"*", {"registry.test", 443}, true},
      {"a.test, *", {"192.0.2.1", 443}, true},
      {"inside.test", {"inside.test", 443}, true},
      {"inside.test", {"a.b.inside.test", 443}, true},
      {"inside.test", {"notinside.test", 443}, false},
      {".inside.test", {"inside.test", 443}, false},
      {".inside.test", {"a.inside.test", 443}, true},
      {"*.inside.test", {"inside.test", 443}, false},
      {"*.inside.test", {"a.inside.test", 443}, true},
      {"*inside.test", {"a.inside.test", 443}, false},
      {" INSIDE.test ,,", {"Inside.TEST", 443}, true},
      {"a.test b.test\r\n", {"b.test", 443}, true},
      {"inside.test:5000", {"inside.test", 5000}, true},
      {"inside.test:5000", {"inside.test", 443}, false},
      {"*.inside.test:443", {"a.inside.test", 443}, true},
      {":443", {"inside.test", 443}, false},
      {"192.0.2.1", {"192.0.2.1", 5000}, true},
      {"192.0.2.1:5000", {"192.0.2.1", 5001}, false},
      {"2.1", {"192.0.2.1", 443}, false},
      {"192.0.2.77/25", {"192.0.2.127", 443}, true},
      {"192.0.2.0/25", {"192.0.2.128", 443}, false},
      {"192.0.2.0/33", {"192.0.2.0", 443}, false},
      {"0.0.0.0/0", {"registry.test", 443}, false},
      {"0.0.0.0/0", {"2001:db8::1", 443}, false},
      {"::/0", {"192.0.2.1", 443}, false},
      {"2001:db8::/64", {"2001:db8::1", 443}, true},
      {"2001:db8:0:0::1", {"2001:db8::1", 443}, true},
      {"[2001:db8::1]:443", {"2001:db8::1", 443}, true},
      {"[2001:db8::1]:443", {"2001:db8::1", 80}, false},
  };
  for (const Case& c : cases) {
    INFO(std::string(c.no_proxy), " for ", c.target.text());
    CHECK(bypasses_proxy(c.no_proxy, c.target) == c.direct);
  }
}

TEST_CASE("proxy settings: a proxy is a URL or HOST[:PORT]") {
  CHECK(parse_proxy("proxy.test")->url() == "http://proxy.test:80");
  CHECK(parse_proxy("proxy.test:3128")->url() == "http://proxy.test:3128");
  CHECK(parse_proxy(" HTTPS://Proxy.test/\r\n")->url() == "https://proxy.test:443");
  CHECK(parse_proxy("socks5://[2001:db8::1]")->url() == "socks5://[2001:db8::1]:1080");

  const auto proxy = parse_proxy("http://corp%5Cuser:p@ss:w%2F@proxy.test:3128");
  REQUIRE(proxy);
  CHECK(proxy->username == "corp\\user");
  CHECK(proxy->password == "p@ss:w/");
  CHECK(parse_proxy(proxy->url())->password == proxy->password);
}

TEST_CASE("proxy settings: an invalid proxy is an error that does not show the password") {
  for (const char* text :
       {"ftp://user:secret@proxy.test", "http://user:secret@", "http://user:12/secret@p.test",
        "http://user:secret@proxy.test:port", "user:secret@a b"}) {
    const auto proxy = select_proxy({.https_proxy = text}, TargetScheme::kHttps, {"registry.test", 443});
    REQUIRE_FALSE(proxy);
    CHECK(proxy.error().message.starts_with("HTTPS_PROXY: "));
    CHECK_FALSE(proxy.error().message.contains("secret"));
  }
}

TEST_CASE("proxy settings: the scheme selects the variable, and uppercase names take precedence") {
  std::map<std::string, std::string> variables = {{"https_proxy", "lower.test"}, {"no_proxy", "direct.test"}};
  const auto selected = [&](TargetScheme scheme, const char* host) {
    const auto settings = proxy_settings([&](const std::string& name) { return variables[name]; });
    const auto proxy = select_proxy(settings, scheme, {host, 443}).value();
    return proxy ? proxy->address.host : "none";
  };
  CHECK(selected(TargetScheme::kHttps, "registry.test") == "lower.test");
  CHECK(selected(TargetScheme::kHttps, "direct.test") == "none");
  CHECK(selected(TargetScheme::kHttp, "registry.test") == "none");
  variables["HTTPS_PROXY"] = "upper.test";
  CHECK(selected(TargetScheme::kHttps, "registry.test") == "upper.test");
}

}  // namespace panal
