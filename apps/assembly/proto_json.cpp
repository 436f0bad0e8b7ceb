#include "apps/assembly/proto_json.hpp"

#include "apps/assembly/coherence_status.hpp"
#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/crypto/hash.hpp"

#include <google/protobuf/reflection.h>

#include <cmath>

namespace dunlin::assembly {

namespace json = boost::json;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

namespace {

json::value finite(double number) {
  return std::isfinite(number) ? json::value(number) : json::value(nullptr);
}

/// Protobuf's JSON mapping has bytes in Base64. Only the damage routes follow it.
bool is_in_base64(const FieldDescriptor& field) {
  return field.type() == FieldDescriptor::TYPE_BYTES && field.file()->package() == "dunlin.damage";
}

json::value text_of(const std::string& value, const FieldDescriptor& field) {
  return json::string(is_in_base64(field) ? crypto::base64(value) : value);
}

std::string read_text(const json::string& text, const FieldDescriptor& field) {
  if (!is_in_base64(field)) return {text.data(), text.size()};
  const auto bytes = crypto::from_base64(text);
  return bytes ? *bytes : std::string();
}

const std::string& member_name(const FieldDescriptor& field) {
  return field.has_json_name() ? field.json_name() : field.name();
}

/// Returns the field that stands for the whole message, or null.
const FieldDescriptor* unwrapped_field(const Message& of) {
  const auto& type = *of.GetDescriptor();
  return type.options().GetExtension(admin_api::unwrapped) ? type.field(0) : nullptr;
}

bool is_nullable(const FieldDescriptor& field) {
  const auto& type = field.containing_type()->name();
  // In these orders and limits, a field that is unset differs from zero.
  return field.options().GetExtension(admin_api::nullable) || field.message_type() != nullptr ||
         (field.has_presence() &&
          (type == "BucketOrder" || type == "ProtectionPolicy" || type == "Promise" ||
           type == "CacheStatus" || type == "TenantOrder" ||
           field.containing_type() == v1::Quota::Limits::descriptor()));
}

json::value member_of(const Message& from, const FieldDescriptor& field);

json::value message_value(const Message& from) {
  const auto* only = unwrapped_field(from);
  return only ? member_of(from, *only) : to_object(from);
}

json::value value_of(const Message& from, const FieldDescriptor& field) {
  const auto& in = *from.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32: return in.GetInt32(from, &field);
    case FieldDescriptor::CPPTYPE_INT64: return in.GetInt64(from, &field);
    case FieldDescriptor::CPPTYPE_UINT32: return in.GetUInt32(from, &field);
    case FieldDescriptor::CPPTYPE_UINT64: return in.GetUInt64(from, &field);
    case FieldDescriptor::CPPTYPE_DOUBLE: return finite(in.GetDouble(from, &field));
    case FieldDescriptor::CPPTYPE_FLOAT: return finite(in.GetFloat(from, &field));
    case FieldDescriptor::CPPTYPE_BOOL: return in.GetBool(from, &field);
    case FieldDescriptor::CPPTYPE_ENUM: return json::string(in.GetEnum(from, &field)->name());
    case FieldDescriptor::CPPTYPE_STRING: return text_of(in.GetString(from, &field), field);
    case FieldDescriptor::CPPTYPE_MESSAGE: return message_value(in.GetMessage(from, &field));
  }
  return nullptr;
}

json::value item_of(const Message& from, const FieldDescriptor& field, int index) {
  const auto& in = *from.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_UINT32: return in.GetRepeatedUInt32(from, &field, index);
    case FieldDescriptor::CPPTYPE_UINT64: return in.GetRepeatedUInt64(from, &field, index);
    case FieldDescriptor::CPPTYPE_DOUBLE: return finite(in.GetRepeatedDouble(from, &field, index));
    case FieldDescriptor::CPPTYPE_STRING:
      return text_of(in.GetRepeatedString(from, &field, index), field);
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return message_value(in.GetRepeatedMessage(from, &field, index));
    default: DUNLIN_ASSERT(false);  // no status has such a list
  }
  return nullptr;
}

json::object map_value(const Message& from, const FieldDescriptor& field) {
  const auto& type = *field.message_type();
  std::map<std::string, json::value> sorted;
  for (const auto& entry : from.GetReflection()->GetRepeatedFieldRef<Message>(from, &field))
    sorted[entry.GetReflection()->GetString(entry, type.map_key())] =
        value_of(entry, *type.map_value());
  return {sorted.begin(), sorted.end()};
}

json::object figures_value(const Message& from, const FieldDescriptor& field) {
  json::object made;
  for (const auto& [name, values] :
       grouped(from.GetReflection()->GetRepeatedFieldRef<v1::Figure>(from, &field)))
    made[name] = values.size() == 1 && values.contains("") ? json::value(values.at(""))
                                                           : json::value_from(values);
  return made;
}

json::value member_of(const Message& from, const FieldDescriptor& field) {
  const auto& in = *from.GetReflection();
  if (!field.is_repeated())
    return is_nullable(field) && !in.HasField(from, &field) ? json::value() : value_of(from, field);
  if (field.is_map()) return map_value(from, field);
  if (field.message_type() == v1::Figure::descriptor()) return figures_value(from, field);
  json::array list;
  for (int k = 0; k < in.FieldSize(from, &field); ++k)
    list.push_back(item_of(from, field, k));
  return list;
}

bool read_member(const json::value& from, Message& into, const FieldDescriptor& field);

/// Sets the field, or adds an item if it is repeated.
bool read_value(const json::value& from, Message& into, const FieldDescriptor& field) {
  using google::protobuf::Reflection;
  const auto& in = *into.GetReflection();
  const auto store = [&](auto value, auto set, auto add) {
    (in.*(field.is_repeated() ? add : set))(&into, &field, std::move(value));
    return true;
  };
  const auto number = [&]<class Number>(
                          void (Reflection::*set)(Message*, const FieldDescriptor*, Number) const,
                          auto add) {
    boost::system::error_code error;
    const auto read = from.to_number<Number>(error);
    return !error && store(read, set, add);
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return number(&Reflection::SetInt32, &Reflection::AddInt32);
    case FieldDescriptor::CPPTYPE_INT64:
      return number(&Reflection::SetInt64, &Reflection::AddInt64);
    case FieldDescriptor::CPPTYPE_UINT32:
      return number(&Reflection::SetUInt32, &Reflection::AddUInt32);
    case FieldDescriptor::CPPTYPE_UINT64:
      return number(&Reflection::SetUInt64, &Reflection::AddUInt64);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return number(&Reflection::SetDouble, &Reflection::AddDouble);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return number(&Reflection::SetFloat, &Reflection::AddFloat);
    case FieldDescriptor::CPPTYPE_BOOL:
      return from.is_bool() && store(from.get_bool(), &Reflection::SetBool, &Reflection::AddBool);
    case FieldDescriptor::CPPTYPE_ENUM: {
      const auto* named = from.is_string()
                              ? field.enum_type()->FindValueByName(from.get_string().c_str())
                              : nullptr;
      return named && store(named, &Reflection::SetEnum, &Reflection::AddEnum);
    }
    case FieldDescriptor::CPPTYPE_STRING:
      return from.is_string() && store(read_text(from.get_string(), field), &Reflection::SetString,
                                       &Reflection::AddString);
    case FieldDescriptor::CPPTYPE_MESSAGE: break;
  }
  if (!from.is_structured()) return false;
  auto& inner =
      field.is_repeated() ? *in.AddMessage(&into, &field) : *in.MutableMessage(&into, &field);
  const auto* only = unwrapped_field(inner);
  return only ? read_member(from, inner, *only) : read_object(from, inner);
}

bool read_entry(const json::key_value_pair& from, Message& into, const FieldDescriptor& field) {
  auto& entry = *into.GetReflection()->AddMessage(&into, &field);
  const auto& type = *field.message_type();
  entry.GetReflection()->SetString(&entry, type.map_key(), from.key());
  const auto as_text =
      type.map_value()->type() == FieldDescriptor::TYPE_STRING && !from.value().is_string();
  return read_value(as_text ? json::value(json::serialize(from.value())) : from.value(), entry,
                    *type.map_value());
}

bool read_figure(const json::key_value_pair& from, Message& into, const FieldDescriptor& field) {
  const json::object unlabelled{{"", from.value()}};
  bool is_right = true;
  for (const auto& [label, value] :
       from.value().is_object() ? from.value().get_object() : unlabelled)
    is_right &= read_value(json::object{{"name", from.key()}, {"label", label}, {"value", value}},
                           into, field);
  return is_right;
}

bool read_member(const json::value& from, Message& into, const FieldDescriptor& field) {
  if (!field.is_repeated()) return read_value(from, into, field);
  bool is_right = true;
  if (field.is_map() || field.message_type() == v1::Figure::descriptor()) {
    if (!from.is_object()) return false;
    for (const auto& one : from.get_object())
      is_right &= field.is_map() ? read_entry(one, into, field) : read_figure(one, into, field);
  } else {
    if (!from.is_array()) return false;
    for (const auto& item : from.get_array())
      is_right &= read_value(item, into, field);
  }
  return is_right;
}

}  // namespace

json::object to_object(const Message& from) {
  json::object made;
  const auto& in = *from.GetReflection();
  const auto& type = *from.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    if (!field.options().GetExtension(admin_api::sparse) ||
        (field.is_repeated() ? in.FieldSize(from, &field) > 0 : in.HasField(from, &field)))
      made[member_name(field)] = member_of(from, field);
  }
  return made;
}

std::string to_json(const Message& from) { return json::serialize(message_value(from)); }

json::value parse_json(std::string_view text) {
  boost::system::error_code ignored;
  return json::parse(text, ignored);
}

bool read_object(const json::value& from, Message& into) {
  const auto* members = from.if_object();
  if (!members) return false;
  bool is_right = true;
  const auto& type = *into.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i)
    if (const auto* value = members->if_contains(member_name(*type.field(i)));
        value && !value->is_null())
      is_right &= read_member(*value, into, *type.field(i));
  return is_right;
}

}  // namespace dunlin::assembly
