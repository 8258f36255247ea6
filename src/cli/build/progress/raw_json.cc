#include "cli/build/progress/raw_json.h"

#include "base/text.h"
#include "base/time.h"

namespace panal::cli {

// Empty strings and unset times are omitted. Fields that Go declares as bytes are encoded in base64.
static void set_string(JsonObject& out, const char* name, const std::string& text) {
  if (!text.empty()) out[name] = to_utf8(text);
}

static void set_time(JsonObject& out, const char* name, bool is_set, const buildkit::Time& time) {
  if (is_set) out[name] = rfc3339(WallTime(Duration(time.seconds() * 1'000'000'000 + time.nanos())));
}

static JsonObject vertex_to_json(const buildkit::Vertex& vertex) {
  JsonObject out{{"digest", vertex.digest()}};
  if (vertex.inputs_size() > 0) out["inputs"] = JsonArray(vertex.inputs().begin(), vertex.inputs().end());
  set_string(out, "name", vertex.name());
  set_time(out, "started", vertex.has_started(), vertex.started());
  set_time(out, "completed", vertex.has_completed(), vertex.completed());
  if (vertex.cached()) out["cached"] = true;
  set_string(out, "error", vertex.error());
  return out;
}

static JsonObject vertex_status_to_json(const buildkit::VertexStatus& vertex_status) {
  JsonObject out{{"id", vertex_status.id()}, {"vertex", vertex_status.vertex()}};
  set_string(out, "name", vertex_status.name());
  if (vertex_status.total() != 0) out["total"] = vertex_status.total();
  out["current"] = vertex_status.current();
  set_time(out, "timestamp", vertex_status.has_time(), vertex_status.time());
  set_time(out, "started", vertex_status.has_started(), vertex_status.started());
  set_time(out, "completed", vertex_status.has_completed(), vertex_status.completed());
  return out;
}

static JsonObject warning_to_json(const buildkit::VertexWarning& warning) {
  JsonObject out{
      {"vertex", warning.vertex()}, {"level", warning.level()}, {"short", base64_encode(warning.text())}};
  JsonArray detail;
  for (const auto& line : warning.detail()) detail.emplace_back(base64_encode(line));
  if (!detail.empty()) out["detail"] = detail;
  set_string(out, "url", warning.url());
  return out;
}

JsonObject status_to_json(const buildkit::Status& status) {
  JsonArray vertexes, statuses, logs, warnings;
  for (const auto& vertex : status.vertexes()) vertexes.push_back(vertex_to_json(vertex));
  for (const auto& vertex_status : status.statuses())
    statuses.push_back(vertex_status_to_json(vertex_status));
  for (const auto& log : status.logs()) {
    JsonObject entry{{"vertex", log.vertex()}, {"stream", log.stream()}, {"data", base64_encode(log.text())}};
    set_time(entry, "timestamp", log.has_time(), log.time());
    logs.push_back(std::move(entry));
  }
  for (const auto& warning : status.warnings()) warnings.push_back(warning_to_json(warning));
  JsonObject out;
  if (!vertexes.empty()) out["vertexes"] = std::move(vertexes);
  if (!statuses.empty()) out["statuses"] = std::move(statuses);
  if (!logs.empty()) out["logs"] = std::move(logs);
  if (!warnings.empty()) out["warnings"] = std::move(warnings);
  return out;
}

}  // namespace panal::cli
