#include "base/yaml_reader.h"

#include <yaml.h>

namespace panal {
namespace {

std::string copy_string(const yaml_char_t* text) { return text ? reinterpret_cast<const char*>(text) : ""; }

YamlPosition position_of(const yaml_mark_t& mark) {
  return {static_cast<int>(mark.line) + 1, static_cast<int>(mark.column) + 1};
}

YamlEvent::Type type_of(yaml_event_type_t type) {
  using enum YamlEvent::Type;
  switch (type) {
    case YAML_STREAM_START_EVENT:
      return kStreamStart;
    case YAML_DOCUMENT_START_EVENT:
      return kDocumentStart;
    case YAML_DOCUMENT_END_EVENT:
      return kDocumentEnd;
    case YAML_ALIAS_EVENT:
      return kAlias;
    case YAML_SCALAR_EVENT:
      return kScalar;
    case YAML_SEQUENCE_START_EVENT:
      return kSequenceStart;
    case YAML_SEQUENCE_END_EVENT:
      return kSequenceEnd;
    case YAML_MAPPING_START_EVENT:
      return kMappingStart;
    case YAML_MAPPING_END_EVENT:
      return kMappingEnd;
    case YAML_STREAM_END_EVENT:
    case YAML_NO_EVENT:  // libyaml returns this after the end of the stream.
      break;
  }
  return kStreamEnd;
}

YamlEvent convert_event(const yaml_event_t& event) {
  YamlEvent out{.type = type_of(event.type), .position = position_of(event.start_mark)};
  if (event.type == YAML_ALIAS_EVENT) {
    out.anchor = copy_string(event.data.alias.anchor);
  } else if (event.type == YAML_SCALAR_EVENT) {
    const auto& scalar = event.data.scalar;
    out.anchor = copy_string(scalar.anchor);
    out.tag = copy_string(scalar.tag);
    out.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    out.is_plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
  } else if (event.type == YAML_SEQUENCE_START_EVENT) {
    out.anchor = copy_string(event.data.sequence_start.anchor);
    out.tag = copy_string(event.data.sequence_start.tag);
  } else if (event.type == YAML_MAPPING_START_EVENT) {
    out.anchor = copy_string(event.data.mapping_start.anchor);
    out.tag = copy_string(event.data.mapping_start.tag);
  }
  return out;
}

}  // namespace

struct YamlReader::State {
  yaml_parser_t parser{};
  bool is_initialized = false;
};

YamlReader::YamlReader(std::string_view text) : state_(std::make_unique<State>()) {
  state_->is_initialized = yaml_parser_initialize(&state_->parser) != 0;
  if (!state_->is_initialized) return;
  // libyaml asserts that the input is not null, which an empty string_view may be.
  const char* input = text.empty() ? "" : text.data();
  yaml_parser_set_input_string(&state_->parser, reinterpret_cast<const unsigned char*>(input), text.size());
}

YamlReader::~YamlReader() {
  if (state_->is_initialized) yaml_parser_delete(&state_->parser);
}

std::optional<YamlEvent> YamlReader::next() {
  yaml_event_t event{};
  if (!state_->is_initialized || !yaml_parser_parse(&state_->parser, &event)) return std::nullopt;
  YamlEvent out = convert_event(event);
  yaml_event_delete(&event);
  return out;
}

YamlSyntaxError YamlReader::error() const {
  const yaml_parser_t& parser = state_->parser;
  return {position_of(parser.problem_mark), parser.problem ? parser.problem : "out of memory",
          parser.context ? parser.context : ""};
}

}  // namespace panal
