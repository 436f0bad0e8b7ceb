#include "actors/inspector/summary.hpp"

#include "messages/cache_types.hpp"
#include "messages/dunlin/v1/cache.pb.h"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

namespace dunlin::inspection {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr std::size_t shown_text_bytes_max = 80, bucket_id_bytes = 16;
constexpr std::array<std::string_view, 3> sender_fields{"from", "queue", "balancer"};
constexpr std::array<std::string_view, 3> name_fields{"node", "type", "types"};
constexpr std::array<std::string_view, 4> key_fields{"key", "keys", "name", "prefix"};

/// The other packages carry the orders of operators, whose texts may be secrets.
bool is_text_among(const FieldDescriptor& field, const auto& names) {
  return field.file()->package() == "dunlin.v1" && std::ranges::contains(names, field.name());
}

bool is_sender(const FieldDescriptor& field) {
  return field.type() == FieldDescriptor::TYPE_STRING && !field.is_repeated() &&
         is_text_among(field, sender_fields);
}

class summary_writer {
public:
  explicit summary_writer(bool shows_keys) : shows_keys_(shows_keys) {}

  void add_fields(const Message& message) {
    if (const auto* changes = dynamic_cast<const v1::TypeUpdates*>(&message))
      has_bucket_ids_ = changes->type() == cached::object || changes->type() == cached::file;
    std::vector<const FieldDescriptor*> fields;
    message.GetReflection()->ListFields(message, &fields);
    for (const auto* field : fields) {
      if (!is_shown(*field)) continue;
      if (!field->is_repeated()) add_value(message, *field, -1);
      const auto size =
          field->is_repeated() ? message.GetReflection()->FieldSize(message, field) : 0;
      for (int index = 0; index < size && !is_full(); ++index)
        add_value(message, *field, index);
    }
  }

  std::string take() {
    if (!is_full()) return std::move(text_);
    return text_.substr(0, text_.rfind(' ', summary_bytes_max)) + " …";
  }

private:
  static bool is_shown(const FieldDescriptor& field) {
    // A checksum would give a short content away.
    for (const auto* part : {"crc", "sum", "digest"})
      if (field.name().contains(part)) return false;
    return field.cpp_type() != FieldDescriptor::CPPTYPE_STRING ||
           is_text_among(field, name_fields) || is_text_among(field, key_fields);
  }
  bool is_full() const { return text_.size() > summary_bytes_max; }

  void add_value(const Message& message, const FieldDescriptor& field, int index) {
    if (is_full()) return;
    if (!text_.empty() && text_.back() != '{') text_ += ' ';
    text_ += field.name();
    const auto& access = *message.GetReflection();
    std::string value;
    if (field.message_type() != nullptr) {
      text_ += '{';
      add_fields(index < 0 ? access.GetMessage(message, &field)
                           : access.GetRepeatedMessage(message, &field, index));
      text_ += '}';
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      add_text(field, index < 0
                          ? access.GetStringReference(message, &field, &value)
                          : access.GetRepeatedStringReference(message, &field, index, &value));
    } else {
      google::protobuf::TextFormat::PrintFieldValueToString(message, &field, index, &value);
      text_ += '=' + value;
    }
  }

  void add_text(const FieldDescriptor& field, std::string_view value) {
    const auto is_key = is_text_among(field, key_fields);
    if (is_key && has_bucket_ids_) value.remove_prefix(std::min(bucket_id_bytes, value.size()));
    if (is_key && !shows_keys_)
      text_ += "=?";
    else
      text_ += fmt::format("={:?}{}", value.substr(0, shown_text_bytes_max),
                           value.size() > shown_text_bytes_max ? "…" : "");
  }

  std::string text_;
  bool shows_keys_, has_bucket_ids_ = false;
};

}  // namespace

std::string summarize(const Message& message, bool shows_keys) {
  summary_writer writer(shows_keys);
  writer.add_fields(message);
  return writer.take();
}

std::string sender_in(const Message& message) {
  for (const auto name : sender_fields)
    if (const auto* field = message.GetDescriptor()->FindFieldByName(std::string(name));
        field != nullptr && is_sender(*field))
      return message.GetReflection()->GetString(message, field);
  return {};
}

}  // namespace dunlin::inspection
