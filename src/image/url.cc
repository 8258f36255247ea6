#include "image/url.h"

#include <algorithm>

#include "base/text.h"

namespace panal {
namespace {

struct UrlParts {
  std::string_view scheme;    // with "://"
  std::string_view userinfo;  // with "@"
  std::string_view authority;
  std::string_view path;
};

UrlParts split_url(std::string_view url) {
  const auto consume = [&url](size_t size) {
    const std::string_view part = url.substr(0, size);
    url.remove_prefix(part.size());
    return part;
  };
  UrlParts parts;
  if (const size_t end = url.find("://"); end != std::string_view::npos) parts.scheme = consume(end + 3);
  const size_t at = url.substr(0, url.find_first_of("/?#")).rfind('@');
  if (at != std::string_view::npos) parts.userinfo = consume(at + 1);
  parts.authority = consume(url.find_first_of("/?#"));
  parts.path = consume(url.find_first_of("?#"));
  return parts;
}

// Resolves a location that has neither a scheme nor a host, and returns its absolute path with its query.
std::string resolve_path(const UrlParts& base, const std::string& location) {
  if (location.starts_with('/')) return location;
  const std::string path = base.path.empty() ? "/" : std::string(base.path);
  if (location.empty() || location.starts_with('?')) return path + location;
  return path.substr(0, path.rfind('/') + 1) + location;
}

// Percent-encodes spaces, control characters and non-ASCII bytes. Servers put spaces and UTF-8 in a Location
// header, and other clients accept that.
std::string escape_location(std::string_view location) {
  std::string escaped;
  for (const char c : location) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte <= ' ' || byte >= 0x7f)
      escaped += "%" + upper(hex({&c, 1}));
    else
      escaped += c;
  }
  return escaped;
}

}  // namespace

std::string origin_of(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme == std::string_view::npos) return "";
  std::string out = lower(url.substr(0, url.find_first_of("/?#", scheme + 3)));
  if (const size_t pos = out.rfind('@'); pos != std::string::npos)
    out = out.substr(0, scheme + 3) + out.substr(pos + 1);
  // The default port is added if the last colon belongs to the scheme or to an IPv6 address.
  const size_t colon = out.rfind(':');
  if (colon == scheme || out.find(']', colon) != std::string::npos)
    out += out.starts_with("https:") ? ":443" : ":80";
  return out;
}

std::string resolve_location(const std::string& url, const std::string& location) {
  if (location.starts_with("https://") || location.starts_with("http://")) return location;
  if (location.starts_with("//")) return url.substr(0, url.find("://") + 1) + location;
  const UrlParts base = split_url(url);
  return std::string(base.scheme).append(base.userinfo).append(base.authority) + resolve_path(base, location);
}

std::string add_query(std::string url, const std::string& name, const std::string& value) {
  const char* mark = url.find('?') == std::string::npos ? "?" : "&";
  return std::move(url) + mark + name + "=" + url_encode(value);
}

std::string authority_of(std::string_view url) { return std::string(split_url(url).authority); }

std::string userinfo_of(std::string_view url) {
  std::string userinfo(split_url(url).userinfo);
  if (!userinfo.empty()) userinfo.pop_back();
  return userinfo;
}

std::optional<HostPort> endpoint_of(std::string_view url) {
  const UrlParts parts = split_url(url);
  std::string_view authority = parts.authority;
  // A URL may have an empty port, which selects the default.
  if (authority.ends_with(':')) authority.remove_suffix(1);
  auto endpoint = parse_host_port(lower(authority), lower(parts.scheme) == "https://" ? 443 : 80);
  if (!endpoint || endpoint->host.empty()) return std::nullopt;
  return endpoint;
}

std::string redacted_url(std::string_view url) {
  const UrlParts parts = split_url(url);
  return std::string(parts.scheme).append(parts.authority).append(parts.path);
}

Result<std::string> redirect_target(const std::string& url, std::string_view location) {
  location = trim(location);
  std::string target = escape_location(location.substr(0, location.find('#')));
  const size_t colon = target.find(':');
  const UrlParts base = split_url(url);
  // A colon before the first "/" or "?" ends a scheme, so the location is an absolute URL.
  if (colon < target.find_first_of("/?")) {
    target.replace(0, colon, lower(target.substr(0, colon)));
  } else if (target.starts_with("//")) {
    target = std::string(base.scheme) + target.substr(2);
  } else {
    target = std::string(base.scheme).append(base.authority) + resolve_path(base, target);
  }

  if ((!target.starts_with("http://") && !target.starts_with("https://")) || !endpoint_of(target))
    return fail(Code::kInternal, "the server redirects to \"" + redacted_url(target).substr(0, 200) +
                                     "\", which is not an HTTP or HTTPS URL");
  const UrlParts parts = split_url(target);
  // Credentials in the original URL follow the redirect only if they may be shared with the target.
  if (parts.userinfo.empty() && may_share_credentials(url, target))
    target.insert(parts.scheme.size(), base.userinfo);
  return target;
}

bool may_share_credentials(std::string_view from, std::string_view to) {
  const auto source = endpoint_of(from);
  const auto target = endpoint_of(to);
  if (!source || !target || source->host != target->host) return false;
  if (origin_of(from) == origin_of(to)) return true;
  return from.starts_with("http://") && to.starts_with("https://") && source->port == 80 &&
         target->port == 443;
}

std::optional<std::string> repository_of(std::string_view url) {
  std::string_view path = split_url(url).path;
  const size_t root = path.find("/v2/");
  if (root == std::string_view::npos) return std::nullopt;
  path.remove_prefix(root + 4);
  if (path.empty()) return "";

  // A repository's own name may contain these words, so the last one ends it.
  size_t end = 0;
  for (const char* resource : {"/manifests/", "/blobs/", "/tags/"})
    if (const size_t at = path.rfind(resource); at != std::string_view::npos) end = std::max(end, at);
  if (end == 0) return std::nullopt;
  return std::string(path.substr(0, end));
}

}  // namespace panal
