#include "api/metrics/exposition.h"

#include <fmt/core.h>

#include <charconv>

#include "base/text.h"

namespace panal {

// Returns true if the value is printable ASCII that needs no escaping.
static bool is_plain(std::string_view value) {
  for (const char *c = value.data(), *end = c + value.size(); c != end; ++c)
    if (*c < ' ' || *c > '~' || *c == '\\' || *c == '"') return false;
  return true;
}

// Appends a label value, escaped and converted to valid UTF-8. Prometheus rejects the whole response if one
// value is not valid UTF-8.
static void append_escaped(std::string& out, std::string_view value) {
  if (is_plain(value)) {
    out += value;
    return;
  }
  for (const char c : to_utf8(value)) {
    if (c == '\\' || c == '"' || c == '\n') out += '\\';
    out += c == '\n' ? 'n' : c;
  }
}

MetricLabels::MetricLabels(std::initializer_list<std::pair<std::string_view, std::string_view>> labels) {
  for (const auto& [name, value] : labels) {
    if (!text_.empty()) text_ += ',';
    text_ += name;
    text_ += "=\"";
    append_escaped(text_, value);
    text_ += '"';
  }
}

void Exposition::metric(std::string_view name, MetricType type, std::string_view help) {
  static constexpr const char* kTypeNames[] = {"counter", "gauge", "histogram", "untyped"};
  name_ = name;
  text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, kTypeNames[static_cast<int>(type)]);
}

void Exposition::sample(double value, const MetricLabels& labels, const MetricLabels& more,
                        std::string_view suffix) {
  text_ += name_;
  text_ += suffix;
  if (!labels.text().empty()) {
    text_ += '{';
    text_ += labels.text();
    if (!more.text().empty()) text_ += ',';
    text_ += more.text();
    text_ += '}';
  }
  if (value == 0) {  // most failure counters
    text_.append(" 0\n", 3);
    return;
  }
  char digits[400];  // enough for every double in fixed notation
  digits[0] = ' ';
  char* end = std::to_chars(digits + 1, digits + sizeof digits - 1, value, std::chars_format::fixed).ptr;
  *end++ = '\n';
  text_.append(digits, static_cast<size_t>(end - digits));
}

void Exposition::gauge(std::string_view name, std::string_view help, double value,
                       const MetricLabels& labels) {
  metric(name, MetricType::kGauge, help);
  sample(value, labels);
}

}  // namespace panal
