// kubectl get.
#include <algorithm>
#include <sstream>
#include <utility>

#include "kubectl/commands/discovery.h"
#include "kubectl/commands/moment.h"
#include "kubectl/commands/objects.h"
#include "kubectl/commands/printing.h"
#include "kubectl/commands/read/commands.h"
#include "kubectl/commands/read/list_printer.h"
#include "kubectl/commands/read/list_splitter.h"
#include "kubectl/commands/select.h"
#include "kubectl/commands/write_flags.h"
#include "kubectl/output/custom_columns.h"
#include "kubectl/output/printer.h"
#include "kubectl/output/sort.h"
#include "kubectl/output/table_printer.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"
#include "lib/json/json_text.h"
#include "lib/json/yaml.h"

namespace skerry::kubectl {

namespace {

constexpr std::string_view kTableAccept =
    "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json";

constexpr size_t kListPartBytes = 256 << 10;  // of a response that are parsed at a time

std::vector<Flag> flags_get() {
  using enum FlagType;
  return std::vector<Flag>{
             all_namespaces_flag(),
             at_flag(),
             {"chunk-size", 0, kInt, "500",
              "How many objects to request at a time. 0 requests the whole list at once."},
             field_selector_flag(),
             {"ignore-not-found", 0, kBool, "false", "Print nothing and succeed if a named object does not exist."},
             {"label-columns", 'L', kStrings, "",
              "Add a column for each of these label keys. Separate keys by commas or repeat the flag."},
             {"no-headers", 0, kBool, "false", "Leave out the row of column names."},
             {"output-watch-events", 0, kBool, "false",
              "While watching, also show whether each object was ADDED, MODIFIED or DELETED."},
             {"raw", 0, kString, "", "Send a GET request for this API path and print the response as it is."},
             selector_flag(),
             {"server-print", 0, kBool, "true", "Let the server choose the table's columns."},
             {"show-kind", 0, kBool, "false", "Write names as KIND/NAME."},
             {"show-labels", 0, kBool, "false", "Add a column with each object's labels."},
             {"sort-by", 0, kString, "",
              "Order the objects by the number or text at this JSONPath, such as .metadata.creationTimestamp."},
             {"subresource", 0, kString, "", "Read this subresource, such as status or scale."},
             {"watch", 'w', kBool, "false", "Keep running and print objects again when they change."},
             {"watch-only", 0, kBool, "false", "Like --watch, but print only changes and not the present state."},
         } +
         file_flags("Read the objects to show from this file, directory or URL.") + print_flags();
}

class Get {
 public:
  explicit Get(Session& s) : s_(s), f_(s.flags) {}

  Result<int> run() {
    watch_ = f_.boolean("watch") || f_.boolean("watch-only");
    if (f_.changed("at") && (watch_ || f_.changed("raw")))
      return plain_error("--at cannot be used with --watch or --raw");
    if (!f_.text("raw").empty()) return raw();
    if (!watch_ && s_.words().empty() && f_.list("filename").empty() && f_.text("kustomize").empty()) {
      s_.err << "You must specify the type of resource to get. Use \"kubectl api-resources\" for a complete list of "
                "supported resources.\n\n";
      return usage_error(
          "Required resource not specified.\nUse \"kubectl explain <resource>\" for a detailed description of that "
          "resource (e.g. kubectl explain pods).");
    }
    if (watch_ && !f_.text("sort-by").empty())
      s_.err << (f_.boolean("watch")
                     ? "warning: --watch requested, --sort-by will be ignored for watch events received\n"
                     : "warning: --watch-only requested, --sort-by will be ignored\n");
    if (f_.boolean("output-watch-events") && !watch_)
      return plain_error("--output-watch-events option can only be used with --watch or --watch-only");
    if (f_.changed("show-labels") && f_.boolean("show-labels")) {
      std::string o = f_.text("output");
      if (!o.empty() && o != "wide") return plain_error("--show-labels option cannot be used with " + o + " printer");
    }
    out_flags_ = output_flags_of(s_);
    format_ = TRY(output::parse_output_format(out_flags_, {.name = true, .table = true, .custom_columns = true}));
    table_ = format_.format == output::Format::kTable || format_.format == output::Format::kWide;
    // What files hold is asked for anew.
    auto selected =
        TRY(select(s_, selection_of(s_),
                   {.subresource = f_.text("subresource"), .single_type = watch_, .bare_types = BareTypes::kAsList}));
    single_ = selected.single;
    errors_ = std::move(selected.errors);
    if (watch_) return watch(selected.items);
    if (table_) TRY(print_tables(selected.items));
    else TRY(print_objects(selected.items));
    for (auto& e : errors_) s_.fail(e);
    return 0;
  }

 private:
  Result<int> raw() {
    if (!s_.words().empty()) return plain_error("arguments may not be passed when --raw is specified");
    if (f_.boolean("watch") || f_.boolean("watch-only") || !f_.text("selector").empty())
      return plain_error(
          "--raw may not be specified with other flags that filter the server request or alter the output");
    if (!f_.text("output").empty()) return plain_error("--raw and --output are mutually exclusive");
    RestRequest request = TRY(raw_request("GET", f_.text("raw")));
    request.accept = "*/*";
    auto* rest = TRY(s_.rest());
    TRY(rest->stream(request, [&](std::string_view chunk) {
      s_.out << chunk;
      return bool(s_.out);
    }));
    return 0;
  }

  bool ignorable(const Error& e) const {
    return f_.boolean("ignore-not-found") && e.code == 404 && e.is(Reason::kNotFound);
  }

  RestRequest request_for(const Item& item) const {
    RestRequest r{.path = item.mapping.path(item.ns, item.name, item.name.empty() ? "" : f_.text("subresource"))};
    if (item.name.empty()) {
      if (auto s = f_.text("field-selector"); !s.empty()) r.query.emplace_back("fieldSelector", s);
      if (auto s = f_.text("selector"); !s.empty()) r.query.emplace_back("labelSelector", s);
    }
    if (table_ && f_.boolean("server-print")) {
      r.accept = kTableAccept;
      if (!f_.text("sort-by").empty()) r.query.emplace_back("includeObject", "Object");
    }
    return r;
  }

  // One response, in parts if it is a large list (list_splitter.h). Returns its metadata.
  Result<Json> read_parts(const Item& item, const RestRequest& request, const ListSplitter::OnPart& each) {
    auto* rest = TRY(s_.rest());
    Json metadata;
    const bool whole = !item.name.empty() || (table_ && !f_.text("sort-by").empty());
    ListSplitter splitter(whole ? SIZE_MAX : kListPartBytes, [&](Json part) {
      metadata = json::find(part, "metadata");
      return each(std::move(part));
    });
    Status taken;
    const Status received = rest->stream(request, [&](std::string_view text) {
      taken = splitter.feed(text);
      return taken.has_value();
    });
    TRY(std::move(taken));
    if (!received && item.name.empty())
      return list_error(received.error(), item.mapping, f_.text("selector"), f_.text("field-selector"));
    if (!received) return received.error();
    TRY(splitter.finish());
    return metadata;
  }

  // All pages of an item, one after the other.
  Status pages(const Item& item, const ListSplitter::OnPart& each) {
    std::string next;
    int64_t chunk = item.name.empty() && f_.text("sort-by").empty() ? f_.number("chunk-size") : 0;
    do {
      RestRequest r = request_for(item);
      if (chunk != 0) r.query.emplace_back("limit", std::to_string(chunk));
      if (!next.empty()) r.query.emplace_back("continue", next);
      next = json::str(TRY(read_parts(item, r, each)), "continue");
    } while (!next.empty());
    return {};
  }

  // Items that were refused are reported at the end; failures to reach the server end everything. So does a later page
  // that fails, unless it is for a table: the earlier ones would be printed as a List that looks complete.
  Status fetch(const Item& item, const ListSplitter::OnPart& each) {
    bool begun = false;
    auto status = pages(item, [&](Json part) {
      begun = true;
      return each(std::move(part));
    });
    if (!status && (status.error().code == 0 || (begun && !table_))) return status;
    if (!status && (begun || !ignorable(status.error()))) errors_.push_back(status.error());
    return {};
  }

  output::TableOptions table_options(const Mapping& m, bool with_kind) const {
    output::TableOptions o;
    o.no_headers = f_.boolean("no-headers");
    o.wide = format_.format == output::Format::kWide;
    o.with_namespace = f_.boolean("all-namespaces") && m.namespaced;
    o.show_labels = f_.boolean("show-labels");
    o.column_labels = f_.list("label-columns");
    o.with_kind = with_kind || f_.boolean("show-kind");
    o.kind = m.singular_name();
    o.event_column = f_.boolean("output-watch-events");
    return o;
  }

  // Of several kinds, named objects are read before anything is shown: only kinds that something was found of count as
  // several.
  Result<std::vector<std::pair<Item, Json>>> read_named(const std::vector<Item>& items) {
    std::vector<std::pair<Item, Json>> out;
    for (auto& item : items) {
      TRY(fetch(item, [&](Json page) -> Status {
        out.emplace_back(item, std::move(page));
        return {};
      }));
    }
    return out;
  }

  static bool of_several_kinds(const std::vector<Item>& items) {
    bool several = false;
    for (auto& i : items)
      several |= i.mapping.kind != items[0].mapping.kind || i.mapping.group != items[0].mapping.group;
    return several;
  }

  Status print_tables(std::vector<Item> items) {
    std::vector<std::pair<Item, Json>> read;
    bool ahead =
        of_several_kinds(items) && std::all_of(items.begin(), items.end(), [](auto& i) { return !i.name.empty(); });
    if (ahead) {
      read = TRY(read_named(items));
      items.clear();
      for (auto& [item, page] : read) items.push_back(item);
    }
    const bool several = of_several_kinds(items);
    auto now = SystemClock().now();
    std::string sort_by = f_.text("sort-by");
    bool written = false;
    size_t rows = 0;
    for (size_t i = 0; i < items.size();) {
      // One table for all that follow each other with the same kind.
      size_t end = i + 1;
      while (end < items.size() && items[end].mapping.resource == items[i].mapping.resource &&
             items[end].mapping.group == items[i].mapping.group)
        ++end;
      output::TablePrinter printer(table_options(items[i].mapping, several));
      output::TabWriter writer = output::TabWriter::for_tables();
      Json merged;
      for (; i < end; ++i) {
        auto show = [&](Json page) -> Status {
          size_t n = page.contains("rows") && page["rows"].is_array() ? page["rows"].size()
                     : page.contains("items")                         ? page["items"].size()
                                                                      : 1;
          rows += n;
          if (n == 0) return {};
          if (sort_by.empty()) return printer.print(page, writer, now);
          if (merged.is_null()) merged = std::move(page);
          else
            for (auto& row : page["rows"]) merged["rows"].push_back(std::move(row));
          return {};
        };
        if (ahead) TRY(show(std::move(read[i].second)));
        else TRY(fetch(items[i], show));
      }
      if (!merged.is_null()) {
        // As the stock client: rows that cannot be sorted are not shown at all.
        bool sorted = !merged.contains("rows") || merged["rows"].size() < 2 || output::sort_table(merged, sort_by);
        if (sorted) TRY(printer.print(merged, writer, now));
        else rows = 0;
      }
      std::string text = writer.flush();
      if (text.empty()) continue;
      if (written && !f_.boolean("no-headers")) s_.out << '\n';
      s_.out << text;
      written = true;
    }
    if (rows == 0 && errors_.empty() && !f_.boolean("ignore-not-found")) TRY(say_nothing_found(items));
    return {};
  }

  Status say_nothing_found(const std::vector<Item>& items) {
    bool namespaced = false;
    for (auto& i : items) namespaced |= i.mapping.namespaced;
    if (f_.boolean("all-namespaces") || !namespaced) {
      s_.err << "No resources found\n";
    } else {
      s_.err << "No resources found in " << TRY(s_.ns()) << " namespace.\n";
    }
    return {};
  }

  Status each_object(const std::vector<Item>& items, const std::function<Status(Json)>& each) {
    for (const Item& item : items) {
      TRY(fetch(item, [&](Json part) -> Status {
        if (!item.name.empty()) return each(std::move(part));
        const std::string api_version = json::str(part, "apiVersion");
        for (auto& o : part["items"]) {
          if (!o.contains("kind")) o["kind"] = item.mapping.kind;
          if (!o.contains("apiVersion")) o["apiVersion"] = api_version;
          TRY(each(std::move(o)));
        }
        return {};
      }));
    }
    return {};
  }

  Status print_objects(const std::vector<Item>& items) {
    const bool in_order_of_arrival = !single_ && f_.text("sort-by").empty();
    if (in_order_of_arrival && ListPrinter::supports(format_.format)) return stream_list(items);
    if (in_order_of_arrival && format_.format == output::Format::kCustomColumns) return stream_columns(items);
    return print_collected(items);
  }

  Status stream_list(const std::vector<Item>& items) {
    ListPrinter printer(format_, out_flags_, s_.out);
    bool any = false;
    TRY(each_object(items, [&](Json object) {
      any = true;
      return printer.add(std::move(object));
    }));
    if (any || !f_.boolean("ignore-not-found")) printer.finish();
    return {};
  }

  // Only the text of the rows is kept, which the widths of the columns depend on.
  Status stream_columns(const std::vector<Item>& items) {
    auto columns = parse_columns();
    output::TabWriter writer = output::TabWriter::for_tables();
    if (columns && !f_.boolean("no-headers")) columns->print_header(writer);
    bool any = false;
    Status done;
    TRY(each_object(items, [&](const Json& object) {
      any = true;
      if (columns && done) done = columns->print_row(object, writer);
      return Status();
    }));
    if (!any && f_.boolean("ignore-not-found")) return {};
    if (!columns) return columns.error();
    s_.out << writer.flush();  // also the header before an error
    return done;
  }

  // For sorting and templates, which need all objects at once.
  Status print_collected(const std::vector<Item>& items) {
    std::vector<Json> objects;
    TRY(each_object(items, [&](Json object) {
      objects.push_back(std::move(object));
      return Status();
    }));
    if (objects.empty() && (single_ || !errors_.empty() || f_.boolean("ignore-not-found"))) {
      if (single_ || f_.boolean("ignore-not-found")) return {};
    }
    std::string sort_by = f_.text("sort-by");
    if (!sort_by.empty() && objects.size() > 1) TRY(output::sort_objects(objects, sort_by));
    if (format_.format == output::Format::kCustomColumns) return print_columns(objects);
    auto printer = TRY(output::make_printer(format_, out_flags_, template_reader(s_)));
    if (objects.size() == 1 && single_) return printer->print(objects[0], s_.out);
    if (format_.format == output::Format::kName) {
      for (auto& o : objects) TRY(printer->print(o, s_.out));
      return {};
    }
    Json list = empty_client_list();
    for (auto& o : objects) list["items"].push_back(std::move(o));
    return printer->print(list, s_.out);
  }

  Status print_columns(const std::vector<Json>& objects) {
    auto columns = TRY(parse_columns());
    output::TabWriter writer = output::TabWriter::for_tables();
    if (!f_.boolean("no-headers")) columns.print_header(writer);
    Status done;
    for (auto& o : objects)
      if (done) done = columns.print_row(o, writer);
    s_.out << writer.flush();  // also the header before an error
    return done;
  }

  Result<output::CustomColumns> parse_columns() {
    if (!format_.from_file) return output::CustomColumns::parse(format_.argument);
    auto text = template_reader(s_)(format_.argument);
    if (!text) return plain_error("error reading template " + format_.argument + ", " + text.error().message);
    return output::CustomColumns::parse_template(*text);
  }

  // ---- watching ----

  Result<int> watch(const std::vector<Item>& items) {
    for (auto& e : errors_) return e;
    for (auto& i : items)
      if (i.mapping.kind != items[0].mapping.kind || i.mapping.group != items[0].mapping.group)
        return plain_error(
            "watch is only supported on individual resources and resource collections - more than 1 resource was "
            "found");
    if (items.empty()) return plain_error("no objects to watch");
    const Item& item = items[0];
    printer_.emplace(table_options(item.mapping, false));
    if (format_.format == output::Format::kCustomColumns) columns_ = TRY(parse_columns());
    else if (!table_) objects_printer_ = TRY(output::make_printer(format_, out_flags_, template_reader(s_)));
    std::string revision = "0";  // of one object: it comes once more, as the first event, however long ago it changed
    for (auto& i : items) {
      const Json metadata =
          TRY(read_parts(i, request_for(i), [&](Json part) { return print_first(i, std::move(part)); }));
      if (i.name.empty()) revision = json::str(metadata, "resourceVersion");
    }
    s_.out << watch_writer_.flush() << std::flush;
    if (items.size() > 1) return plain_error("you may only watch a single resource or type of resource at a time");
    ListOptions options{.label_selector = item.name.empty() ? f_.text("selector") : "",
                        .field_selector = item.name.empty() ? f_.text("field-selector") : "metadata.name=" + item.name,
                        .chunk = 0,
                        .resource_version = revision};
    auto* objects = TRY(s_.objects());
    Status failure;
    bool known = !item.name.empty();  // the next event is the object as it was printed
    auto on_event = [&](const std::string& type, Json object) {
      if (type == "BOOKMARK") return true;
      if (std::exchange(known, false) && type != "ERROR") return true;
      if (type == "ERROR") {
        failure = api_error(object);
        return false;
      }
      failure = print_event(type, object);
      s_.out << std::flush;
      return failure.has_value() && bool(s_.out);
    };
    TRY(objects->watch(item.mapping, item.ns, options, on_event, 0,
                       table_ && f_.boolean("server-print") ? kTableAccept : "application/json"));
    TRY(std::move(failure));
    return 0;
  }

  // What there is when the watch begins.
  Status print_first(const Item& item, Json first) {
    if (f_.boolean("watch-only")) return {};
    if (std::string sort_by = f_.text("sort-by");
        !sort_by.empty() && table_ && first.contains("rows") && first["rows"].size() > 1)
      (void)output::sort_table(first, sort_by);
    if (item.name.empty() && !table_) {
      for (auto& o : first["items"]) {
        if (!o.contains("kind")) o["kind"] = item.mapping.kind;
        if (!o.contains("apiVersion")) o["apiVersion"] = first["apiVersion"];
        TRY(print_event("ADDED", o));
      }
    } else if (table_) {
      if (!first.contains("rows") || !first["rows"].empty())
        TRY(printer_->print(first, watch_writer_, SystemClock().now(),
                            f_.boolean("output-watch-events") ? "ADDED" : ""));
    } else {
      TRY(print_event("ADDED", first));
    }
    return {};
  }

  static Error api_error(const Json& status) {
    Error e(reason_from_name(json::str(status, "reason")), json::str(status, "message"));
    e.code = static_cast<int>(json::integer(status, "code", 500));
    return e;
  }

  Status print_event(const std::string& type, const Json& object) {
    bool with_type = f_.boolean("output-watch-events");
    if (table_) {
      TRY(printer_->print(object, watch_writer_, SystemClock().now(), with_type ? type : ""));
      s_.out << watch_writer_.flush();
      return {};
    }
    if (columns_) {
      if (!f_.boolean("no-headers") && !printed_columns_) columns_->print_header(watch_writer_);
      printed_columns_ = true;
      TRY(columns_->print_row(object, watch_writer_));
      s_.out << watch_writer_.flush();
      return {};
    }
    if (with_type && format_.format != output::Format::kName) return print_whole_event(type, object);
    return objects_printer_->print(object, s_.out);
  }

  Status print_whole_event(const std::string& type, const Json& object) {
    Json shown = out_flags_.show_managed_fields ? object : output::without_managed_fields(object);
    if (format_.format == output::Format::kJson) {
      s_.out << "{\"type\":" << json::dump(Json(type)) << ",\"object\":" << json::dump_json(shown, -1) << "}\n";
      return {};
    }
    Json event = {{"type", type}, {"object", std::move(shown)}};
    if (format_.format != output::Format::kYaml) return objects_printer_->print(event, s_.out);
    s_.out << (std::exchange(printed_event_, true) ? "---\n" : "") << json::dump_yaml(event);
    return {};
  }

  Session& s_;
  const Flags& f_;
  bool watch_ = false, table_ = false, single_ = false, printed_columns_ = false, printed_event_ = false;
  output::OutputFlags out_flags_;
  output::OutputFormat format_;
  std::vector<Error> errors_;
  output::TabWriter watch_writer_ = output::TabWriter::for_tables();  // one for all events: columns never get narrower
  std::optional<output::TablePrinter> printer_;
  std::optional<output::CustomColumns> columns_;
  std::unique_ptr<output::Printer> objects_printer_;
};

Result<int> run_get(Session& s) { return Get(s).run(); }

}  // namespace

constexpr Command kGet{
    .use =
        "get "
        "[(-o|--output=)json|yaml|kyaml|name|go-template|go-template-file|template|templatefile|jsonpath|jsonpath-as-"
        "json|jsonpath-file|custom-columns|"
        "custom-columns-file|wide] (TYPE[.VERSION][.GROUP] [NAME | -l label] | TYPE[.VERSION][.GROUP]/NAME ...) "
        "[flags] [options]",
    .brief = "List objects or print them in full",
    .text =
        "Show the most important information about objects, as a table or in the form that -o asks for. Without names "
        "all objects of the kinds are "
        "listed, in the current namespace unless -A is given; labels and fields narrow the list. Use \"kubectl "
        "api-resources\" for the kinds there are.",
    .examples =
        "  # All pods, with more columns\n  kubectl get pods -o wide\n\n"
        "  # One object as YAML\n  kubectl get deployment web -o yaml\n\n"
        "  # The image of each pod's first container\n  kubectl get pods -o jsonpath='{range "
        ".items[*]}{.spec.containers[0].image}{\"\\n\"}{end}'\n\n"
        "  # Follow what happens to everything labelled app=web\n  kubectl get pods -l app=web --watch\n\n"
        "  # What a file describes, as the server has it\n  kubectl get -f web.yaml\n",
    .flags = flags_get,
    .run = run_get,
    .complete = complete_resources,
};

}  // namespace skerry::kubectl
