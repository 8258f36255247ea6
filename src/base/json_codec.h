// Declares the instantiations of JsonWriter and JsonReader that are compiled only once. Include base/json.h
// instead of this header.
#pragma once
#include "base/json_reader.h"
#include "base/json_writer.h"

namespace panal {

#define PANAL_JSON_VALUE(extern, ...)                                                      \
  extern template void JsonWriter::encode(__VA_ARGS__&);                                   \
  extern template void JsonWriter::operator()(std::string_view, __VA_ARGS__&);             \
  extern template void JsonWriter::opt(std::string_view, __VA_ARGS__&);                    \
  extern template void JsonReader::decode(const Json&, __VA_ARGS__&, const JsonLocation&); \
  extern template void JsonReader::operator()(std::string_view, __VA_ARGS__&);
#define PANAL_JSON_VALUES(extern)                                   \
  PANAL_JSON_VALUE(extern, bool)                                    \
  PANAL_JSON_VALUE(extern, int)                                     \
  PANAL_JSON_VALUE(extern, int64_t)                                 \
  PANAL_JSON_VALUE(extern, uint64_t)                                \
  PANAL_JSON_VALUE(extern, std::string)                             \
  PANAL_JSON_VALUE(extern, std::optional<int64_t>)                  \
  PANAL_JSON_VALUE(extern, std::vector<std::string>)                \
  PANAL_JSON_VALUE(extern, std::optional<std::vector<std::string>>) \
  PANAL_JSON_VALUE(extern, std::map<std::string, std::string>)
PANAL_JSON_VALUES(extern)

// Compiles the fields() of a widely used type only once. Put PANAL_JSON(extern, T) after its declaration, and
// PANAL_JSON(, T) in one .cc file.
#define PANAL_JSON(extern, T)                   \
  extern template void fields(JsonWriter&, T&); \
  extern template void fields(JsonReader&, T&);

}  // namespace panal
