// Writes Prometheus's text exposition format, version 0.0.4.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "base/time.h"

namespace panal {

inline constexpr const char* kExpositionContentType = "text/plain; version=0.0.4; charset=utf-8";

// Labels in their escaped form, so that many samples can share them. Values may be any bytes.
class MetricLabels {
 public:
  MetricLabels() = default;
  MetricLabels(std::initializer_list<std::pair<std::string_view, std::string_view>> labels);
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

enum class MetricType { kCounter, kGauge, kHistogram, kUntyped };

class Exposition {
 public:
  // Starts a metric. The samples that follow belong to it.
  void metric(std::string_view name, MetricType type, std::string_view help);
  // Writes one sample of the current metric. `suffix` selects a part of a histogram, such as "_bucket".
  // `more` is appended to `labels`, and is ignored if `labels` is empty.
  void sample(double value, const MetricLabels& labels = {}, const MetricLabels& more = {},
              std::string_view suffix = {});
  // Writes a metric with one sample.
  void gauge(std::string_view name, std::string_view help, double value, const MetricLabels& labels = {});

  std::string take() { return std::move(text_); }

 private:
  std::string name_;
  std::string text_;
};

inline double to_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }
// Whole seconds since the Unix epoch.
inline double to_timestamp(WallTime time) { return static_cast<double>(time.time_since_epoch() / 1s); }

}  // namespace panal
