// Fuzzes registry responses: challenges, tokens, errors, tags, indexes and redirects. An accepted URL must
// use HTTP or HTTPS, and must not leak credentials to another origin.
#include "base/json.h"
#include "fuzz.h"
#include "image/index_entries.h"
#include "image/reference.h"
#include "image/registry_auth.h"
#include "image/registry_endpoints.h"
#include "image/registry_responses.h"
#include "image/url.h"
#include "sys/proxy/proxy_settings.h"

using namespace panal;

static void check_redirect(const std::string& location) {
  const std::string from = "https://user:5ecret@host.test/v2/a/blobs/b";
  (void)repository_of(location);
  (void)redacted_url(location);
  const auto target = redirect_target(from, location);
  if (!target) return;
  MUST(target->starts_with("http://") || target->starts_with("https://"));
  MUST(target->find_first_of(" \r\n") == std::string::npos);
  if (target->contains("5ecret") && !location.contains("5ecret"))
    MUST(origin_of(*target) == "https://host.test:443");
}

static void check_proxy_settings(const std::string& text) {
  if (const auto proxy = parse_proxy(text)) {
    const auto reparsed = parse_proxy(proxy->url());
    MUST(reparsed && reparsed->url() == proxy->url());
  }
  MUST(bypasses_proxy(text + ",*", {"host.test", 443}));
  (void)bypasses_proxy(text, {"192.0.2.1", 443});
  (void)bypasses_proxy(text, {"2001:db8::1", 443});
  (void)bypasses_proxy("host.test,192.0.2.0/24", {text, 443});
}

static void check_index_rewrite(const std::string& text) {
  for (const auto& attestation : list_attestations(text))
    MUST(is_valid_digest(attestation.digest) && is_valid_digest(attestation.subject));
  std::map<std::string, IndexEntry> kept;
  for (const IndexEntry& entry : list_images(text)) kept[entry.digest] = entry;
  if (const auto rewritten = rewrite_index(text, kept)) MUST(parse_json(*rewritten).has_value());
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  for (const auto& c : parse_challenges(text)) {
    MUST(!c.scheme.empty() || c.parameters.empty());
    if (const auto t = make_token_request(c, {"repository:a:pull"}, {.username = "u", .password = "p"}, true))
      MUST(t->url.starts_with("http://") || t->url.starts_with("https://"));
  }
  if (const auto t = parse_token(text)) MUST(!t->access.empty() && t->access.find('\n') == std::string::npos);
  if (const auto index = parse_index(text); index && *index) {
    for (const auto& e : **index) MUST(is_valid_digest(e.digest));
    if (const auto* best = choose_platform(**index, host_platform()))
      MUST(is_platform_compatible(best->platform, host_platform()));
  }
  check_index_rewrite(text);
  (void)manifest_media_type(text);
  MUST(!registry_error(500, text, "Get").message.empty());
  if (const auto tags = parse_tags(text))
    for (const auto& t : *tags) MUST(t.size() <= 128);
  (void)parse_registry_auth(text);
  (void)auth_from_json(text);
  if (const auto p = parse_platform(text)) MUST(!p->os.empty() && !p->architecture.empty());
  if (const auto pause = parse_retry_after(text, WallTime{1'700'000'000s}))
    MUST(*pause >= 0s && *pause <= std::chrono::hours(24 * 365));
  const std::string next = resolve_location("http://host:5000/v2/a/blobs/uploads/", text);
  MUST(next.starts_with("http://") || next.starts_with("https://"));
  (void)origin_of(text);
  check_redirect(text);
  check_proxy_settings(text);
  MUST(!registry_error(500, text, "Get").message.contains('\x1b'));
  (void)check_registry_options({.registry_mirrors = {text}, .insecure_registries = {text}});
  return 0;
}
