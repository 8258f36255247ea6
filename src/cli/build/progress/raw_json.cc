#include "cli/build/progress/raw_json.h"

#include "base/text.h"
#include "base/time.h"

namespace panal::cli {

static void put(JsonObject& out, const char* name, const std::string& text) {
  if (!text.empty()) out[name] = to_utf8(text);
}

static void put_time(JsonObject& out, const char* name, bool there, const kit::Time& time) {
  if (there) out[name] = rfc3339(WallTime(Duration(time.seconds() * 1'000'000'000 + time.nanos())));
}

static JsonObject raw_vertex(const kit::Vertex& vertex) {
  JsonObject out{{"digest", vertex.digest()}};
  if (vertex.inputs_size() > 0) out["inputs"] = JsonArray(vertex.inputs().begin(), vertex.inputs().end());
  put(out, "name", vertex.name());
  put_time(out, "started", vertex.has_started(), vertex.started());
  put_time(out, "completed", vertex.has_completed(), vertex.completed());
  if (vertex.cached()) out["cached"] = true;
  put(out, "error", vertex.error());
  return out;
}

static JsonObject raw_part(const kit::VertexStatus& part) {
  JsonObject out{{"id", part.id()}, {"vertex", part.vertex()}};
  put(out, "name", part.name());
  if (part.total() != 0) out["total"] = part.total();
  out["current"] = part.current();
  put_time(out, "timestamp", part.has_time(), part.time());
  put_time(out, "started", part.has_started(), part.started());
  put_time(out, "completed", part.has_completed(), part.completed());
  return out;
}

static JsonObject raw_warning(const kit::VertexWarning& warning) {
  JsonObject out{{"vertex", warning.vertex()}, {"level", warning.level()}, {"short", base64(warning.text())}};
  JsonArray detail;
  for (const auto& line : warning.detail()) detail.emplace_back(base64(line));
  if (!detail.empty()) out["detail"] = detail;
  put(out, "url", warning.url());
  return out;
}

JsonObject raw_status(const kit::Status& status) {
  JsonArray vertexes, statuses, logs, warnings;
  for (const auto& vertex : status.vertexes()) vertexes.push_back(raw_vertex(vertex));
  for (const auto& part : status.statuses()) statuses.push_back(raw_part(part));
  for (const auto& log : status.logs()) {
    JsonObject one{{"vertex", log.vertex()}, {"stream", log.stream()}, {"data", base64(log.text())}};
    put_time(one, "timestamp", log.has_time(), log.time());
    logs.push_back(std::move(one));
  }
  for (const auto& warning : status.warnings()) warnings.push_back(raw_warning(warning));
  JsonObject out;
  if (!vertexes.empty()) out["vertexes"] = std::move(vertexes);
  if (!statuses.empty()) out["statuses"] = std::move(statuses);
  if (!logs.empty()) out["logs"] = std::move(logs);
  if (!warnings.empty()) out["warnings"] = std::move(warnings);
  return out;
}

}  // namespace panal::cli
