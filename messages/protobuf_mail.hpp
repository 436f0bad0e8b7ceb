/// Lets CAF carry any Protobuf message between the actors of one process. Nodes never meet through
/// CAF's own wire (decision 0002), so nothing here serializes.
///
/// CAF instantiates about thirty functions for each message type in each file. Protobuf messages
/// have a common base class, so one set serves them all. This relies on internals of CAF 0.17.
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/config.hpp>
#include <caf/detail/tuple_vals.hpp>
#include <caf/error.hpp>
#include <caf/sec.hpp>

#include <google/protobuf/message.h>

#include <concepts>
#include <memory>
#include <string>
#include <tuple>

static_assert(CAF_VERSION / 100 == 17, "Compare tuple_vals_impl below with that of the new CAF.");

namespace dunlin::mail {

using any_message = google::protobuf::Message;

/// The private copy that CAF makes for a handler which changes a shared message.
class protobuf_copy final : public caf::type_erased_value {
public:
  explicit protobuf_copy(const any_message& of) : value_(of.New()) { value_->CopyFrom(of); }
  void* get_mutable() override { return value_.get(); }
  const void* get() const override { return value_.get(); }
  caf::rtti_pair type() const override {
    const auto& value = *value_;
    return {0, &typeid(value)};
  }
  caf::error load(caf::deserializer&) override { return caf::sec::invalid_argument; }
  caf::error save(caf::serializer&) const override { return caf::sec::invalid_argument; }
  std::string stringify() const override { return value_->GetTypeName(); }
  caf::type_erased_value_ptr copy() const override {
    return std::make_unique<protobuf_copy>(*value_);
  }

private:
  std::unique_ptr<any_message> value_;
};

template <class Base>
class protobuf_tuple : public Base {
public:
  using Base::copy;
  std::size_t size() const noexcept override { return 1; }
  void* get_mutable(std::size_t) override { return value_; }
  const void* get(std::size_t) const noexcept override { return value_; }
  std::uint32_t type_token() const noexcept override { return caf::make_type_token<any_message>(); }
  caf::rtti_pair type(std::size_t) const noexcept override { return {0, &typeid(*value_)}; }
  caf::error load(std::size_t, caf::deserializer&) override { return caf::sec::invalid_argument; }
  caf::error save(std::size_t, caf::serializer&) const override {
    return caf::sec::invalid_argument;
  }
  std::string stringify(std::size_t) const override { return value_->GetTypeName(); }
  caf::type_erased_value_ptr copy(std::size_t) const override {
    return std::make_unique<protobuf_copy>(*value_);
  }

protected:
  any_message* value_ = nullptr;
};

}  // namespace dunlin::mail

template <std::derived_from<google::protobuf::Message> T>
struct caf::allowed_unsafe_message_type<T> : std::true_type {};

template <class Base, std::derived_from<google::protobuf::Message> T>
class caf::detail::tuple_vals_impl<Base, T> : public dunlin::mail::protobuf_tuple<Base> {
public:
  tuple_vals_impl(const T& value) : data_(value) { this->value_ = &std::get<0>(data_); }
  tuple_vals_impl(T&& value) : data_(std::move(value)) { this->value_ = &std::get<0>(data_); }
  tuple_vals_impl(const tuple_vals_impl& other) : tuple_vals_impl(std::get<0>(other.data_)) {}
  std::tuple<T>& data() { return data_; }
  const std::tuple<T>& data() const { return data_; }

private:
  std::tuple<T> data_;
};
