#include "cli/options/service_ports.h"

#include <algorithm>
#include <map>

#include "cli/options/mount.h"
#include "cli/options/ports.h"
#include "client/client.h"

namespace panal::cli {

static Json port_of(int64_t target, int64_t published, const std::string& protocol, const std::string& mode) {
  JsonObject out{{"Protocol", protocol}, {"TargetPort", target}, {"PublishMode", mode}};
  if (published) out["PublishedPort"] = published;
  return out;
}

static Result<JsonArray> long_form(const std::string& text) {
  std::string protocol = "tcp", mode = "ingress";
  PortRange target, published;
  TRY(const auto fields, comma_fields(text));
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    if (equals == field.npos) return fail(Code::kInvalid, "invalid field: " + field);
    const std::string key = lower(field.substr(0, equals)), value = lower(field.substr(equals + 1));
    if (key == "protocol") {
      if (value != "tcp" && value != "udp" && value != "sctp")
        return fail(Code::kInvalid, "invalid protocol value '" + value + "'");
      protocol = value;
    } else if (key == "mode") {
      if (value != "ingress" && value != "host")
        return fail(Code::kInvalid,
                    "invalid publish mode value (" + value + "): must be either 'ingress' or 'host'");
      mode = value;
    } else if (key == "target" || key == "published") {
      const auto range = parse_range(value);
      if (!range || range->size() > 1)
        return fail(Code::kInvalid, "invalid " + key + " port (" + value + "): value must be an integer");
      (key == "target" ? target : published) = *range;
    } else {
      return fail(Code::kInvalid, "invalid field key: " + key);
    }
  }
  if (target.first == 0) return fail(Code::kInvalid, "missing mandatory field '" + text + "'");
  return JsonArray{port_of(target.first, published.first, protocol, mode)};
}

Result<JsonArray> parse_service_port(const std::string& text) {
  if (text.contains('=')) return long_form(text);
  JsonObject bindings, exposed;
  TRYV(publish(text, bindings, exposed));
  JsonArray out;
  for (const auto& [key, all] : bindings)
    for (const auto& binding : all.get_array()) {
      const std::string port(key), outside = text_at(binding, {"HostPort"});
      if (!text_at(binding, {"HostIp"}).empty()) return fail(Code::kInvalid, "hostip is not supported");
      const size_t slash = port.find('/');
      const auto range = outside.empty() ? std::optional(PortRange{}) : parse_range(outside);
      for (int64_t published = range->first; published <= range->last; ++published)
        out.push_back(
            port_of(*parse_int(port.substr(0, slash)), published, port.substr(slash + 1), "ingress"));
    }
  return out;
}

Result<> remove_port(const std::string& text, JsonArray& ports) {
  TRY(const JsonArray wanted, parse_service_port(text));
  const auto is_wanted = [&](const Json& port) {
    return std::ranges::any_of(wanted, [&](const Json& gone) {
      return text_at(port, {"TargetPort"}) == text_at(gone, {"TargetPort"}) &&
             text_at(port, {"Protocol"}) == text_at(gone, {"Protocol"}) &&
             text_at(port, {"PublishMode"}) == text_at(gone, {"PublishMode"});
    });
  };
  ports.erase(std::remove_if(ports.begin(), ports.end(), is_wanted), ports.end());
  return {};
}

std::string service_ports_text(const JsonArray& given) {
  struct Row {
    int64_t outside, inside;
    std::string protocol;
  };
  std::vector<Row> rows;
  for (const auto& port : given)
    if (text_at(port, {"PublishMode"}) != "host")
      rows.push_back(
          {number_at(port, {"PublishedPort"}), number_at(port, {"TargetPort"}), text_at(port, {"Protocol"})});
  std::ranges::sort(rows, {},
                    [](const Row& row) { return std::tuple(row.protocol, row.inside, row.outside); });
  std::vector<std::string> out;
  for (size_t i = 0, end; i < rows.size(); i = end) {
    for (end = i + 1; end < rows.size(); ++end) {
      const int64_t step = static_cast<int64_t>(end - i);
      if (rows[end].protocol != rows[i].protocol || rows[end].inside != rows[i].inside + step ||
          rows[end].outside != rows[i].outside + step)
        break;
    }
    const auto range = [](int64_t first, int64_t last) {
      return first == last ? std::to_string(first) : std::to_string(first) + "-" + std::to_string(last);
    };
    out.push_back("*:" + range(rows[i].outside, rows[end - 1].outside) + "->" +
                  range(rows[i].inside, rows[end - 1].inside) + "/" + rows[i].protocol);
  }
  return join(out, ", ");
}

}  // namespace panal::cli
