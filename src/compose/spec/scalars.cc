#include "compose/spec/scalars.h"

#include <algorithm>
#include <charconv>

#include "base/path.h"
#include "base/text.h"

namespace panal::compose {
namespace {

struct Unit {
  std::string_view name;
  double nanoseconds;
};
// The first match wins, so "ms" must precede "m".
constexpr Unit kUnits[] = {{"ns", 1},   {"us", 1e3},   {"\u00b5s", 1e3}, {"ms", 1e6},    {"s", 1e9},
                           {"m", 60e9}, {"h", 3600e9}, {"d", 86400e9},   {"w", 604800e9}};

std::string with_fraction(int64_t amount, int64_t unit) {
  std::string text = std::to_string(amount / unit);
  std::string rest = std::to_string(unit + amount % unit).substr(1);
  rest.erase(rest.find_last_not_of('0') + 1);
  return rest.empty() ? text : text + "." + rest;
}

}  // namespace

std::optional<Duration> parse_compose_duration(std::string_view text) {
  if (text == "0") return Duration(0);
  if (text.empty()) return std::nullopt;
  int64_t total = 0;
  while (!text.empty()) {
    double amount = 0;
    const auto [end, error] =
        std::from_chars(text.data(), text.data() + text.size(), amount, std::chars_format::fixed);
    if (error != std::errc() || !(amount >= 0) || text[0] == '-') return std::nullopt;
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    const auto unit = std::ranges::find_if(kUnits, [&](const Unit& u) { return text.starts_with(u.name); });
    if (unit == std::end(kUnits)) return std::nullopt;
    text.remove_prefix(unit->name.size());
    const double nanos = amount * unit->nanoseconds;
    if (nanos + static_cast<double>(total) > 9e18) return std::nullopt;
    total += static_cast<int64_t>(nanos + 0.5);
  }
  return Duration(total);
}

std::string format_compose_duration(Duration duration) {
  const int64_t n = duration.count();
  if (n == 0) return "0s";
  if (n < 1'000) return std::to_string(n) + "ns";
  if (n < 1'000'000) return with_fraction(n, 1'000) + "\u00b5s";
  if (n < 1'000'000'000) return with_fraction(n, 1'000'000) + "ms";
  const int64_t minutes = n / 60'000'000'000;
  const std::string seconds = with_fraction(n % 60'000'000'000, 1'000'000'000) + "s";
  if (minutes == 0) return seconds;
  const std::string rest = std::to_string(minutes % 60) + "m" + seconds;
  return minutes < 60 ? rest : std::to_string(minutes / 60) + "h" + rest;
}

std::optional<bool> parse_yaml_bool(std::string_view text, bool& is_legacy) {
  const std::string word = lower(text);
  const auto is_one_of = [&](std::initializer_list<std::string_view> candidates) {
    return std::ranges::find(candidates, word) != candidates.end();
  };
  is_legacy = word != "true" && word != "false";
  if (is_one_of({"true", "1", "t", "y", "yes", "on"})) return true;
  if (is_one_of({"false", "0", "f", "n", "no", "off"})) return false;
  return std::nullopt;
}

std::string resolve_path(std::string_view base_dir, std::string_view path, std::string_view home_dir) {
  if (is_windows_path(path) || path.starts_with('/')) return std::string(path);
  if (path == "~" || path.starts_with("~/"))
    return "/" + clean_path(std::string(home_dir) + std::string(path.substr(1)));
  return "/" + clean_path(std::string(base_dir) + "/" + std::string(path));
}

bool is_windows_path(std::string_view path) {
  if (path.starts_with("\\\\")) return true;
  return path.size() > 2 && isalpha(static_cast<unsigned char>(path[0])) && path[1] == ':' &&
         (path[2] == '\\' || path[2] == '/');
}

bool is_remote_context(std::string_view context) {
  return context.find("://") != std::string_view::npos || context.starts_with("git@") ||
         context.starts_with("github.com/") || context.starts_with("service:") ||
         context.starts_with("target:");
}

}  // namespace panal::compose
