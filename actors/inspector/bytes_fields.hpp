/// BYTES FIELDS: which of them an inspector may show. Such a field can hold an object's content, a
/// key or a whole serialized record, so each has to be classified; a test names those that are not.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstdint>

namespace dunlin::inspection {

enum class field_class : std::uint8_t { unclassified, hidden, shown };

field_class class_of(const google::protobuf::FieldDescriptor& field);

}  // namespace dunlin::inspection
