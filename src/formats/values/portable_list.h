/*
 * portable_list.h
 *	  The immutable functions of PostgreSQL 15 to 18, by what their results depend on
 *	  (values/portable.c).
 *
 * Each by the name of its C function (pg_proc.prosrc), which all functions that do the same
 * share; those written in SQL by their own.  In the order of strcmp().  The regression test
 * "types" names those of the running server that are missing here.
 */
#ifndef PAXOS_VALUES_PORTABLE_LIST_H
#define PAXOS_VALUES_PORTABLE_LIST_H

/* clang-format off */

/*
 * Integers, numeric, bytes, dates, json, and single steps of floating point, which IEEE 754
 * rounds in one way; equality of text, which compares bytes.
 */
static const char *const exact_functions[] = {
	"aclcontains", "aclinsert", "aclitem_eq", "aclremove", "any_in", "any_out",
	"any_value_transfn", "anyarray_in", "anycompatible_in", "anycompatible_out",
	"anycompatiblearray_in", "anycompatiblenonarray_in", "anycompatiblenonarray_out",
	"anyelement_in", "anyelement_out", "anyenum_in", "anynonarray_in", "anynonarray_out",
	"array_append", "array_cardinality", "array_cat", "array_dims", "array_eq", "array_length",
	"array_lower", "array_ndims", "array_ne", "array_position", "array_position_start",
	"array_positions", "array_prepend", "array_remove", "array_reverse", "array_to_tsvector",
	"array_upper", "arraycontained", "arraycontains", "arrayoverlap", "ascii", "binary_decode",
	"binary_encode", "bit", "bit_and", "bit_bit_count", "bit_in", "bit_length", "bit_or",
	"bit_out", "bit_send", "bitcat", "bitcmp", "biteq", "bitfromint4", "bitfromint8", "bitge",
	"bitgetbit", "bitgt", "bitle", "bitlength", "bitlt", "bitne", "bitnot", "bitoctetlength",
	"bitoverlay", "bitoverlay_no_len", "bitposition", "bitsetbit", "bitshiftleft",
	"bitshiftright", "bitsubstr", "bitsubstr_no_len", "bittoint4", "bittoint8", "bittypmodin",
	"bittypmodout", "bitxor", "bool_int4", "booland_statefunc", "booleq", "boolge", "boolgt",
	"boolin", "boolle", "boollt", "boolne", "boolor_statefunc", "boolout", "boolsend",
	"booltext", "box_above", "box_above_eq", "box_add", "box_area", "box_below", "box_below_eq",
	"box_center", "box_contain", "box_contain_pt", "box_contained", "box_diagonal", "box_height",
	"box_in", "box_intersect", "box_left", "box_out", "box_overabove", "box_overbelow",
	"box_overlap", "box_overleft", "box_overright", "box_poly", "box_right", "box_same",
	"box_send", "box_sub", "box_width", "boxes_bound_box", "bpchar", "bpchar_name",
	"bpchar_pattern_ge", "bpchar_pattern_gt", "bpchar_pattern_le", "bpchar_pattern_lt",
	"bpchareq", "bpcharin", "bpcharlen", "bpcharne", "bpcharoctetlen", "bpcharout",
	"bpchartypmodin", "bpchartypmodout", "brin_bloom_summary_in", "brin_bloom_summary_out",
	"brin_minmax_multi_summary_in", "brin_minmax_multi_summary_out", "btboolcmp",
	"btbpchar_pattern_cmp", "btcharcmp", "btequalimage", "btfloat48cmp", "btfloat4cmp",
	"btfloat84cmp", "btfloat8cmp", "btint24cmp", "btint28cmp", "btint2cmp", "btint42cmp",
	"btint48cmp", "btint4cmp", "btint82cmp", "btint84cmp", "btint8cmp", "btoidcmp",
	"btoidvectorcmp", "btrecordimagecmp", "btrim", "btrim1", "bttext_pattern_cmp", "bttidcmp",
	"btvarstrequalimage", "byteaGetBit", "byteaGetByte", "byteaSetBit", "byteaSetByte",
	"bytea_bit_count", "bytea_int2", "bytea_int4", "bytea_int8", "bytea_larger", "bytea_reverse",
	"bytea_smaller", "bytea_substr", "bytea_substr_no_len", "byteacat", "byteacmp", "byteaeq",
	"byteage", "byteagt", "byteain", "byteale", "bytealike", "bytealt", "bytealtrim", "byteane",
	"byteanlike", "byteaoctetlen", "byteaout", "byteaoverlay", "byteaoverlay_no_len", "byteapos",
	"byteartrim", "byteasend", "byteatrim", "cash_cmp", "cash_div_cash", "cash_div_flt4",
	"cash_div_flt8", "cash_div_int2", "cash_div_int4", "cash_div_int8", "cash_eq", "cash_ge",
	"cash_gt", "cash_le", "cash_lt", "cash_mi", "cash_mul_flt4", "cash_mul_flt8",
	"cash_mul_int2", "cash_mul_int4", "cash_mul_int8", "cash_ne", "cash_pl", "cash_send",
	"cash_words", "cashlarger", "cashsmaller", "char_bpchar", "char_text", "chareq", "charge",
	"chargt", "charin", "charle", "charlt", "charne", "charout", "charsend", "chartoi4", "chr",
	"cideq", "cidin", "cidout", "cidr_abbrev", "cidr_in", "cidr_out", "cidr_send",
	"cidr_set_masklen", "cidsend", "circle_above", "circle_add_pt", "circle_below",
	"circle_center", "circle_diameter", "circle_in", "circle_left", "circle_out",
	"circle_overabove", "circle_overbelow", "circle_overleft", "circle_overright",
	"circle_radius", "circle_right", "circle_same", "circle_send", "circle_sub_pt",
	"construct_point", "cr_circle", "crc32_bytea", "crc32c_bytea", "cstring_in", "cstring_out",
	"date_cmp", "date_cmp_timestamp", "date_eq", "date_eq_timestamp", "date_finite", "date_ge",
	"date_ge_timestamp", "date_gt", "date_gt_timestamp", "date_larger", "date_le",
	"date_le_timestamp", "date_lt", "date_lt_timestamp", "date_mi", "date_mi_interval",
	"date_mii", "date_ne", "date_ne_timestamp", "date_part", "date_pl_interval", "date_pli",
	"date_send", "date_smaller", "date_timestamp", "daterange_canonical", "daterange_subdiff",
	"datetime_timestamp", "datetimetz_timestamptz", "dceil", "degrees", "dfloor", "dpi",
	"dround", "dsign", "dsqrt", "dtof", "dtoi2", "dtoi4", "dtoi8", "dtrunc",
	"elem_contained_by_multirange", "elem_contained_by_range", "enum_cmp", "enum_eq", "enum_ge",
	"enum_gt", "enum_larger", "enum_le", "enum_lt", "enum_ne", "enum_smaller",
	"event_trigger_in", "event_trigger_out", "extract_date", "extract_interval", "extract_time",
	"extract_timestamp", "extract_timetz", "fdw_handler_in", "fdw_handler_out", "float48div",
	"float48eq", "float48ge", "float48gt", "float48le", "float48lt", "float48mi", "float48mul",
	"float48ne", "float48pl", "float4_numeric", "float4abs", "float4div", "float4eq", "float4ge",
	"float4gt", "float4in", "float4larger", "float4le", "float4lt", "float4mi", "float4mul",
	"float4ne", "float4out", "float4pl", "float4send", "float4smaller", "float4um", "float4up",
	"float84div", "float84eq", "float84ge", "float84gt", "float84le", "float84lt", "float84mi",
	"float84mul", "float84ne", "float84pl", "float8_numeric", "float8_timestamptz", "float8abs",
	"float8div", "float8eq", "float8ge", "float8gt", "float8in", "float8larger", "float8le",
	"float8lt", "float8mi", "float8mul", "float8ne", "float8out", "float8pl", "float8send",
	"float8smaller", "float8um", "float8up", "flt4_mul_cash", "flt8_mul_cash", "ftod", "ftoi2",
	"ftoi4", "ftoi8", "gin_cmp_tslexeme", "gist_translate_cmptype_common", "gtsvectorin",
	"gtsvectorout", "hash_aclitem", "hash_aclitem_extended", "hash_array", "hash_array_extended",
	"hash_multirange", "hash_multirange_extended", "hash_numeric", "hash_numeric_extended",
	"hash_range", "hash_range_extended", "hash_record", "hash_record_extended", "hashbool",
	"hashboolextended", "hashbpchar", "hashbpcharextended", "hashbytea", "hashbyteaextended",
	"hashchar", "hashcharextended", "hashcid", "hashcidextended", "hashdate", "hashdateextended",
	"hashfloat4", "hashfloat4extended", "hashfloat8",
	"hashfloat8extended", "hashinet", "hashinetextended", "hashint2", "hashint2extended",
	"hashint4", "hashint4extended", "hashint8", "hashint8extended", "hashmacaddr",
	"hashmacaddr8", "hashmacaddr8extended", "hashmacaddrextended", "hashname",
	"hashnameextended", "hashoid", "hashoidextended", "hashoidvector", "hashoidvectorextended",
	"hashtext", "hashtextextended", "hashtid", "hashtidextended", "hashxid", "hashxid8",
	"hashxid8extended", "hashxidextended", "i2tod", "i2tof", "i2toi4", "i4tochar", "i4tod",
	"i4tof", "i4toi2", "i8tod", "i8tof", "i8tooid", "in_range_date_interval",
	"in_range_float4_float8", "in_range_float8_float8", "in_range_int2_int2",
	"in_range_int2_int4", "in_range_int2_int8", "in_range_int4_int2", "in_range_int4_int4",
	"in_range_int4_int8", "in_range_int8_int8", "in_range_interval_interval",
	"in_range_numeric_numeric", "in_range_time_interval", "in_range_timestamp_interval",
	"in_range_timetz_interval", "index_am_handler_in", "index_am_handler_out", "inet_abbrev",
	"inet_in", "inet_merge", "inet_out", "inet_same_family", "inet_send", "inet_set_masklen",
	"inet_to_cidr", "inetand", "inetmi", "inetmi_int8", "inetnot", "inetor", "inetpl",
	"int24div", "int24eq", "int24ge", "int24gt", "int24le", "int24lt", "int24mi", "int24mul",
	"int24ne", "int24pl", "int28", "int28div", "int28eq", "int28ge", "int28gt", "int28le",
	"int28lt", "int28mi", "int28mul", "int28ne", "int28pl", "int2_avg_accum",
	"int2_avg_accum_inv", "int2_bytea", "int2_mul_cash", "int2_numeric", "int2_sum", "int2abs",
	"int2and", "int2div", "int2eq", "int2ge", "int2gt", "int2in", "int2int4_sum", "int2larger",
	"int2le", "int2lt", "int2mi", "int2mod", "int2mul", "int2ne", "int2not", "int2or", "int2out",
	"int2pl", "int2send", "int2shl", "int2shr", "int2smaller", "int2um", "int2up",
	"int2vectorin", "int2vectorout", "int2vectorsend", "int2xor", "int42div", "int42eq",
	"int42ge", "int42gt", "int42le", "int42lt", "int42mi", "int42mul", "int42ne", "int42pl",
	"int48", "int48div", "int48eq", "int48ge", "int48gt", "int48le", "int48lt", "int48mi",
	"int48mul", "int48ne", "int48pl", "int4_avg_accum", "int4_avg_accum_inv", "int4_avg_combine",
	"int4_bool", "int4_bytea", "int4_mul_cash", "int4_numeric", "int4_sum", "int4abs", "int4and",
	"int4div", "int4eq", "int4gcd", "int4ge", "int4gt", "int4in", "int4inc", "int4larger",
	"int4lcm", "int4le", "int4lt", "int4mi", "int4mod", "int4mul", "int4ne", "int4not", "int4or",
	"int4out", "int4pl", "int4range_canonical", "int4range_subdiff", "int4send", "int4shl",
	"int4shr", "int4smaller", "int4um", "int4up", "int4xor", "int82", "int82div", "int82eq",
	"int82ge", "int82gt", "int82le", "int82lt", "int82mi", "int82mul", "int82ne", "int82pl",
	"int84", "int84div", "int84eq", "int84ge", "int84gt", "int84le", "int84lt", "int84mi",
	"int84mul", "int84ne", "int84pl", "int8_avg", "int8_bytea", "int8_mul_cash", "int8_numeric",
	"int8_sum", "int8abs", "int8and", "int8dec", "int8dec_any", "int8div", "int8eq", "int8gcd",
	"int8ge", "int8gt", "int8in", "int8inc", "int8inc_any", "int8inc_float8_float8",
	"int8larger", "int8lcm", "int8le", "int8lt", "int8mi", "int8mod", "int8mul", "int8ne",
	"int8not", "int8or", "int8out", "int8pl", "int8pl_inet", "int8range_canonical",
	"int8range_subdiff", "int8send", "int8shl", "int8shr", "int8smaller", "int8um", "int8up",
	"int8xor", "integer_pl_date", "interval_accum", "interval_accum_inv", "interval_cmp",
	"interval_combine", "interval_eq", "interval_finite", "interval_ge", "interval_gt",
	"interval_hash", "interval_hash_extended", "interval_justify_days", "interval_justify_hours",
	"interval_justify_interval", "interval_larger", "interval_le", "interval_lt", "interval_mi",
	"interval_ne", "interval_part", "interval_pl", "interval_pl_date", "interval_pl_time",
	"interval_pl_timestamp", "interval_pl_timetz", "interval_scale", "interval_send",
	"interval_smaller", "interval_time", "interval_trunc", "interval_um", "intervaltypmodin",
	"intervaltypmodout", "json_array_element", "json_array_element_text", "json_array_length",
	"json_extract_path", "json_extract_path_text", "json_in", "json_object", "json_object_field",
	"json_object_field_text", "json_object_two_arg", "json_out", "json_strip_nulls",
	"json_typeof", "jsonb_array_element", "jsonb_array_element_text", "jsonb_array_length",
	"jsonb_bool", "jsonb_concat", "jsonb_contained", "jsonb_contains", "jsonb_delete",
	"jsonb_delete_array", "jsonb_delete_idx", "jsonb_delete_path", "jsonb_eq", "jsonb_exists",
	"jsonb_exists_all", "jsonb_exists_any", "jsonb_extract_path", "jsonb_extract_path_text",
	"jsonb_float4", "jsonb_float8", "jsonb_hash", "jsonb_hash_extended", "jsonb_in",
	"jsonb_insert", "jsonb_int2", "jsonb_int4", "jsonb_int8", "jsonb_ne", "jsonb_numeric",
	"jsonb_object", "jsonb_object_field", "jsonb_object_field_text", "jsonb_object_two_arg",
	"jsonb_out", "jsonb_pretty", "jsonb_set", "jsonb_set_lax", "jsonb_strip_nulls",
	"jsonb_typeof", "jsonpath_in", "jsonpath_out", "language_handler_in",
	"language_handler_out", "like_escape", "like_escape_bytea", "line_horizontal", "line_in",
	"line_out", "line_send", "line_vertical", "log", "log10", "lseg_center", "lseg_construct",
	"lseg_eq", "lseg_horizontal", "lseg_in", "lseg_ne", "lseg_out", "lseg_send", "lseg_vertical",
	"ltrim", "ltrim1", "macaddr8_and", "macaddr8_cmp", "macaddr8_eq", "macaddr8_ge",
	"macaddr8_gt", "macaddr8_in", "macaddr8_le", "macaddr8_lt", "macaddr8_ne", "macaddr8_not",
	"macaddr8_or", "macaddr8_out", "macaddr8_send", "macaddr8_set7bit", "macaddr8_trunc",
	"macaddr8tomacaddr", "macaddr_and", "macaddr_cmp", "macaddr_eq", "macaddr_ge", "macaddr_gt",
	"macaddr_in", "macaddr_le", "macaddr_lt", "macaddr_ne", "macaddr_not", "macaddr_or",
	"macaddr_out", "macaddr_send", "macaddr_trunc", "macaddrtomacaddr8", "make_date",
	"make_interval", "make_time", "make_timestamp", "md5_bytea", "md5_text",
	"multirange_adjacent_multirange", "multirange_adjacent_range", "multirange_after_multirange",
	"multirange_after_range", "multirange_before_multirange", "multirange_before_range",
	"multirange_cmp", "multirange_constructor0", "multirange_constructor1",
	"multirange_constructor2", "multirange_contained_by_multirange",
	"multirange_contained_by_range", "multirange_contains_elem",
	"multirange_contains_multirange", "multirange_contains_range", "multirange_empty",
	"multirange_eq", "multirange_ge", "multirange_gt", "multirange_intersect",
	"multirange_intersect_agg_transfn", "multirange_le", "multirange_lower",
	"multirange_lower_inc", "multirange_lower_inf", "multirange_lt", "multirange_minus",
	"multirange_ne", "multirange_overlaps_multirange", "multirange_overlaps_range",
	"multirange_overleft_multirange", "multirange_overleft_range",
	"multirange_overright_multirange", "multirange_overright_range", "multirange_union",
	"multirange_upper", "multirange_upper_inc", "multirange_upper_inf", "name_bpchar",
	"name_text", "nameconcatoid", "nameeq", "nameeqtext", "namein", "namelike", "namene",
	"namenetext", "namenlike", "nameout", "network_broadcast", "network_cmp", "network_eq",
	"network_family", "network_ge", "network_gt", "network_host", "network_hostmask",
	"network_larger", "network_le", "network_lt", "network_masklen", "network_ne",
	"network_netmask", "network_network", "network_overlap", "network_show", "network_smaller",
	"network_sub", "network_subeq", "network_sup", "network_supeq", "numeric", "numeric_abs",
	"numeric_add", "numeric_ceil", "numeric_cmp", "numeric_div", "numeric_div_trunc",
	"numeric_eq", "numeric_exp", "numeric_float4", "numeric_float8", "numeric_floor",
	"numeric_gcd", "numeric_ge", "numeric_gt", "numeric_in", "numeric_inc", "numeric_int2",
	"numeric_int4", "numeric_int8", "numeric_larger", "numeric_lcm", "numeric_le", "numeric_ln",
	"numeric_log", "numeric_lt", "numeric_min_scale", "numeric_mod", "numeric_mul", "numeric_ne",
	"numeric_out", "numeric_pg_lsn", "numeric_pl_pg_lsn", "numeric_power", "numeric_round",
	"numeric_scale", "numeric_send", "numeric_sign", "numeric_smaller", "numeric_sqrt",
	"numeric_sub", "numeric_trim_scale", "numeric_trunc", "numeric_uminus", "numeric_uplus",
	"numerictypmodin", "numerictypmodout", "numrange_subdiff", "oideq", "oidge", "oidgt",
	"oidin", "oidlarger", "oidle", "oidlt", "oidne", "oidout", "oidsend", "oidsmaller",
	"oidtoi8", "oidvectoreq", "oidvectorge", "oidvectorgt", "oidvectorin", "oidvectorle",
	"oidvectorlt", "oidvectorne", "oidvectorout", "oidvectorsend", "on_pb", "overlaps",
	"overlaps_time", "overlaps_timestamp", "overlaps_timetz", "parse_ident", "path_add",
	"path_add_pt", "path_close", "path_in", "path_isclosed", "path_isopen", "path_n_eq",
	"path_n_ge", "path_n_gt", "path_n_le", "path_n_lt", "path_npoints", "path_open", "path_out",
	"path_poly", "path_send", "path_sub_pt", "pg_ddl_command_in", "pg_ddl_command_out",
	"pg_ddl_command_send", "pg_dependencies_in", "pg_dependencies_out",
	"pg_encoding_max_length_sql", "pg_lsn_cmp", "pg_lsn_eq",
	"pg_lsn_ge", "pg_lsn_gt", "pg_lsn_hash", "pg_lsn_hash_extended", "pg_lsn_in",
	"pg_lsn_larger", "pg_lsn_le", "pg_lsn_lt", "pg_lsn_mi", "pg_lsn_mii", "pg_lsn_ne",
	"pg_lsn_out", "pg_lsn_pli", "pg_lsn_send", "pg_lsn_smaller", "pg_mcv_list_in",
	"pg_mcv_list_out", "pg_ndistinct_in", "pg_ndistinct_out", "pg_node_tree_in",
	"pg_node_tree_out", "pg_num_nonnulls", "pg_num_nulls", "pg_size_bytes", "pg_size_pretty",
	"pg_size_pretty_numeric", "pg_snapshot_in", "pg_snapshot_out", "pg_snapshot_send",
	"pg_snapshot_xmax", "pg_snapshot_xmin", "pg_wal_lsn_diff", "point_above", "point_add",
	"point_below", "point_box", "point_eq", "point_horiz", "point_in", "point_left", "point_ne",
	"point_out", "point_right", "point_send", "point_sub", "point_vert", "points_box",
	"poly_above", "poly_below", "poly_box", "poly_in", "poly_left", "poly_npoints", "poly_out",
	"poly_overabove", "poly_overbelow", "poly_overleft", "poly_overright", "poly_path",
	"poly_right", "poly_same", "poly_send", "quote_ident", "quote_literal", "quote_nullable",
	"radians", "range_adjacent", "range_adjacent_multirange", "range_after",
	"range_after_multirange", "range_before", "range_before_multirange", "range_cmp",
	"range_constructor2", "range_constructor3", "range_contained_by",
	"range_contained_by_multirange", "range_contains", "range_contains_elem",
	"range_contains_multirange", "range_empty", "range_eq", "range_ge", "range_gt",
	"range_intersect", "range_intersect_agg_transfn", "range_le", "range_lower",
	"range_lower_inc", "range_lower_inf", "range_lt", "range_merge",
	"range_merge_from_multirange", "range_minus", "range_ne", "range_overlaps",
	"range_overlaps_multirange", "range_overleft", "range_overleft_multirange",
	"range_overright", "range_overright_multirange", "range_union", "range_upper",
	"range_upper_inc", "range_upper_inf", "record_eq", "record_image_eq", "record_image_ge",
	"record_image_gt", "record_image_le", "record_image_lt", "record_image_ne", "record_ne",
	"round", "rtrim", "rtrim1", "sha224_bytea",
	"sha256_bytea", "sha384_bytea", "sha512_bytea", "shell_in", "shell_out", "similar_escape",
	"similar_to_escape_1", "similar_to_escape_2", "spg_poly_quad_compress", "split_part",
	"table_am_handler_in", "table_am_handler_out", "text_char", "text_left", "text_name",
	"text_pattern_ge", "text_pattern_gt", "text_pattern_le", "text_pattern_lt", "text_reverse",
	"text_right", "text_starts_with", "text_substr", "text_substr_no_len", "text_to_array",
	"text_to_array_null", "textcat", "texteq", "texteqname", "textin", "textlen", "textlike",
	"textne", "textnename", "textnlike", "textoctetlen", "textout", "textoverlay",
	"textoverlay_no_len", "textpos", "tideq", "tidge", "tidgt", "tidin", "tidlarger", "tidle",
	"tidlt", "tidne", "tidout", "tidsend", "tidsmaller", "time_cmp", "time_eq", "time_ge",
	"time_gt", "time_hash", "time_hash_extended", "time_interval", "time_larger", "time_le",
	"time_lt", "time_mi_interval", "time_mi_time", "time_ne", "time_out", "time_part",
	"time_pl_interval", "time_scale", "time_send", "time_smaller", "timedate_pl",
	"timestamp_age", "timestamp_bin", "timestamp_cmp", "timestamp_cmp_date", "timestamp_date",
	"timestamp_eq", "timestamp_eq_date", "timestamp_finite", "timestamp_ge", "timestamp_ge_date",
	"timestamp_gt", "timestamp_gt_date", "timestamp_hash", "timestamp_hash_extended",
	"timestamp_izone", "timestamp_larger", "timestamp_le", "timestamp_le_date", "timestamp_lt",
	"timestamp_lt_date", "timestamp_mi", "timestamp_mi_interval", "timestamp_ne",
	"timestamp_ne_date", "timestamp_part", "timestamp_pl_interval", "timestamp_scale",
	"timestamp_send", "timestamp_smaller", "timestamp_time", "timestamp_trunc",
	"timestamptypmodin", "timestamptypmodout", "timestamptz_bin", "timestamptz_hash",
	"timestamptz_hash_extended", "timestamptz_izone", "timestamptz_scale", "timestamptz_send",
	"timestamptztypmodin", "timestamptztypmodout", "timetypmodin", "timetypmodout", "timetz_cmp",
	"timetz_eq", "timetz_ge", "timetz_gt", "timetz_hash", "timetz_hash_extended", "timetz_izone",
	"timetz_larger", "timetz_le", "timetz_lt", "timetz_mi_interval", "timetz_ne", "timetz_out",
	"timetz_part", "timetz_pl_interval", "timetz_scale", "timetz_send", "timetz_smaller",
	"timetz_time", "timetzdate_pl", "timetztypmodin", "timetztypmodout", "to_ascii_default",
	"to_ascii_enc", "to_ascii_encname", "to_bin32", "to_bin64", "to_hex32", "to_hex64",
	"to_oct32", "to_oct64", "translate", "trigger_in", "trigger_out", "trim_array", "trunc",
	"ts_match_qv", "ts_match_vq", "tsm_handler_in", "tsm_handler_out", "tsq_mcontained",
	"tsq_mcontains", "tsquery_and", "tsquery_cmp", "tsquery_eq", "tsquery_ge", "tsquery_gt",
	"tsquery_le", "tsquery_lt", "tsquery_ne", "tsquery_not", "tsquery_numnode", "tsquery_or",
	"tsquery_phrase", "tsquery_phrase_distance", "tsquery_rewrite", "tsqueryout",
	"tsquerytree", "tsrange_subdiff", "tstzrange_subdiff", "tsvector_cmp", "tsvector_concat",
	"tsvector_delete_arr", "tsvector_delete_str", "tsvector_eq", "tsvector_filter",
	"tsvector_ge", "tsvector_gt", "tsvector_le", "tsvector_length", "tsvector_lt", "tsvector_ne",
	"tsvector_setweight", "tsvector_setweight_by_filter", "tsvector_strip", "tsvector_to_array",
	"tsvectorout", "unicode_assigned", "unicode_is_normalized",
	"unicode_normalize_func", "unicode_version", "unistr", "unknownin", "unknownout",
	"uuid_cmp", "uuid_eq", "uuid_extract_timestamp", "uuid_extract_version",
	"uuid_ge", "uuid_gt", "uuid_hash", "uuid_hash_extended", "uuid_in", "uuid_le", "uuid_lt",
	"uuid_ne", "uuid_out", "uuid_send", "varbit", "varbit_in", "varbit_out", "varbit_send",
	"varbittypmodin", "varbittypmodout", "varchar", "varcharin", "varcharout", "varchartypmodin",
	"varchartypmodout", "void_in", "void_out", "void_send", "width_bucket_float8",
	"width_bucket_numeric", "xid8_larger", "xid8_smaller", "xid8cmp", "xid8eq", "xid8ge",
	"xid8gt", "xid8in", "xid8le", "xid8lt", "xid8ne", "xid8out", "xid8send", "xid8toxid",
	"xideq", "xidin", "xidneq", "xidout", "xidsend"
};

/* The order of text, under the collation of the call. */
static const char *const order_functions[] = {
	"array_ge", "array_gt", "array_larger", "array_le", "array_lt", "array_smaller",
	"array_sort", "array_sort_order", "array_sort_order_nulls_first", "bpchar_larger",
	"bpchar_smaller", "bpcharcmp", "bpcharge", "bpchargt", "bpcharle", "bpcharlt", "btarraycmp",
	"btnamecmp", "btnametextcmp", "bttextcmp", "bttextnamecmp", "namege", "namegetext", "namegt",
	"namegttext", "namele", "nameletext", "namelt", "namelttext", "text_ge", "text_gt",
	"text_larger", "text_le", "text_lt", "text_smaller", "textgename", "textgtname",
	"textlename", "textltname", "width_bucket_array"
};

/* The order of text inside other values, under the database's own collation. */
static const char *const inside_functions[] = {
	"btrecordcmp", "gin_compare_jsonb", "jsonb_cmp", "jsonb_ge", "jsonb_gt", "jsonb_le",
	"jsonb_lt", "record_ge", "record_gt", "record_larger", "record_le", "record_lt",
	"record_smaller"
};

/* What is a letter, and which is its capital, under the collation of the call. */
static const char *const letters_functions[] = {
	"casefold", "initcap", "lower", "nameiclike", "nameicnlike", "texticlike", "texticnlike",
	"upper"
};

/* Regular expressions ask that too; and they take as long as their arguments like. */
static const char *const regex_functions[] = {
	"jsonb_path_exists", "jsonb_path_exists_opr", "jsonb_path_match", "jsonb_path_match_opr",
	"jsonb_path_query_array", "jsonb_path_query_first", "nameicregexeq", "nameicregexne",
	"nameregexeq", "nameregexne", "regexp_count", "regexp_count_no_flags",
	"regexp_count_no_start", "regexp_instr", "regexp_instr_no_endoption",
	"regexp_instr_no_flags", "regexp_instr_no_n", "regexp_instr_no_start",
	"regexp_instr_no_subexpr", "regexp_like", "regexp_like_no_flags", "regexp_match",
	"regexp_match_no_flags", "regexp_split_to_array", "regexp_split_to_array_no_flags",
	"regexp_substr", "regexp_substr_no_flags", "regexp_substr_no_n", "regexp_substr_no_start",
	"regexp_substr_no_subexpr", "substring", "texticregexeq", "texticregexne", "textregexeq",
	"textregexne", "textregexreplace", "textregexreplace_extended",
	"textregexreplace_extended_no_flags", "textregexreplace_extended_no_n",
	"textregexreplace_noopt", "textregexsubstr"
};

/* Configurations and dictionaries of text search, libxml, ICU: files of the system. */
static const char *const words_functions[] = {
	"icu_unicode_version", "json_string_to_tsvector_byid", "json_to_tsvector_byid",
	"jsonb_string_to_tsvector_byid", "jsonb_to_tsvector_byid", "phraseto_tsquery_byid",
	"plainto_tsquery_byid", "to_tsquery_byid", "to_tsvector_byid", "ts_headline_byid",
	"ts_headline_byid_opt", "ts_headline_json_byid", "ts_headline_json_byid_opt",
	"ts_headline_jsonb_byid", "ts_headline_jsonb_byid_opt", "ts_lexize", "tsqueryin",
	"tsvectorin", "websearch_to_tsquery_byid", "xml_is_well_formed_content",
	"xml_is_well_formed_document", "xml_out", "xmlcomment", "xmlconcat2", "xmlexists", "xmltext",
	"xmltotext", "xmlvalidate", "xpath", "xpath_exists"
};

/* Time zones by name. */
static const char *const zone_functions[] = {
	"timestamp_zone", "timestamptz_age", "timestamptz_mi_interval_at_zone",
	"timestamptz_pl_interval_at_zone", "timestamptz_trunc_zone", "timestamptz_zone"
};

/* Functions of the C library over floating point: the last bit depends on the processor. */
static const char *const libm_functions[] = {
	"circle_poly", "dacos", "dacosd", "dacosh", "dasin", "dasind", "dasinh", "datan", "datan2",
	"datan2d", "datand", "datanh", "dcbrt", "dcos", "dcosd", "dcosh", "dcot", "dcotd", "derf",
	"derfc", "dexp", "dgamma", "dlgamma", "dlog1", "dlog10", "dpow", "dsin", "dsind", "dsinh",
	"dtan", "dtand", "dtanh", "polygon", "ts_rank_tt", "ts_rank_ttf", "ts_rank_wtt",
	"ts_rank_wttf", "ts_rankcd_tt", "ts_rankcd_ttf", "ts_rankcd_wtt", "ts_rankcd_wttf"
};

/*
 * Several steps of floating point in one expression: for some processors compilers make one
 * step of a product and a sum, rounded once.
 */
static const char *const fused_functions[] = {
	"box_circle", "box_distance", "box_div", "box_eq", "box_ge", "box_gt", "box_le", "box_lt",
	"box_mul", "circle_area", "circle_box", "circle_contain", "circle_contain_pt",
	"circle_contained", "circle_distance", "circle_div_pt", "circle_eq", "circle_ge",
	"circle_gt", "circle_le", "circle_lt", "circle_mul_pt", "circle_ne", "circle_overlap",
	"close_ls", "close_lseg", "close_pb", "close_pl", "close_ps", "close_sb", "dist_bp",
	"dist_bs", "dist_cpoint", "dist_cpoly", "dist_lp", "dist_ls", "dist_pathp", "dist_pb",
	"dist_pc", "dist_pl", "dist_polyc", "dist_polyp", "dist_ppath", "dist_ppoly", "dist_ps",
	"dist_sb", "dist_sl", "dist_sp", "float4_accum", "float8_accum", "float8_avg",
	"float8_combine", "float8_corr", "float8_covar_pop", "float8_covar_samp",
	"float8_regr_accum", "float8_regr_avgx", "float8_regr_avgy", "float8_regr_combine",
	"float8_regr_intercept", "float8_regr_r2", "float8_regr_slope", "float8_regr_sxx",
	"float8_regr_sxy", "float8_regr_syy", "float8_stddev_pop", "float8_stddev_samp",
	"float8_var_pop", "float8_var_samp", "inter_lb", "inter_sb", "inter_sl", "interval_avg",
	"interval_div", "interval_mul", "line_construct_pp", "line_distance", "line_eq",
	"line_interpt", "line_intersect", "line_parallel", "line_perp", "lseg_distance", "lseg_ge",
	"lseg_gt", "lseg_interpt", "lseg_intersect", "lseg_le", "lseg_length", "lseg_lt",
	"lseg_parallel", "lseg_perp", "mul_d_interval", "on_pl", "on_ppath", "on_ps", "on_sb",
	"on_sl", "path_area", "path_contain_pt", "path_distance", "path_div_pt", "path_inter",
	"path_length", "path_mul_pt", "point_distance", "point_div", "point_mul", "point_slope",
	"poly_center", "poly_circle", "poly_contain", "poly_contain_pt", "poly_contained",
	"poly_distance", "poly_overlap", "pt_contained_circle", "pt_contained_poly"
};

/* What this server alone knows. */
static const char *const here_functions[] = {
	"acldefault_sql", "hashenum", "hashenumextended", "json_send", "jsonb_send", "jsonpath_send",
	"makeaclitem", "pg_indexam_progress_phasename", "pg_partition_root",
	"pg_visible_in_snapshot", "pg_walfile_name",
	"pg_walfile_name_offset", "postgresql_fdw_validator", "regclasssend", "regcollationsend",
	"regconfigsend", "regdictionarysend", "regnamespacesend", "regoperatorsend", "regopersend",
	"regproceduresend", "regprocsend", "regrolesend", "regtypesend", "satisfies_hash_partition",
	"tsquerysend", "tsvectorsend", "unknownsend"
};

/* Same everywhere, but as long, or as large, as their arguments like. */
static const char *const long_functions[] = {
	"array_fill", "array_fill_with_lower_bounds", "array_replace", "lpad", "numeric_fac",
	"repeat", "replace_text", "rpad"
};

/* Those of the above that see the OID of an enum's label within a value. */
static const char *const image_functions[] = {
	"btrecordimagecmp", "hash_array", "hash_array_extended", "hash_multirange",
	"hash_multirange_extended", "hash_range", "hash_range_extended", "hash_record",
	"hash_record_extended", "record_image_ge", "record_image_gt", "record_image_le",
	"record_image_lt"
};

/* Those of the above that PostgreSQL 15 does not have. */
static const char *const newer_functions[] = {
	"any_value_transfn", "array_reverse", "array_sort", "array_sort_order",
	"array_sort_order_nulls_first", "bytea_int2", "bytea_int4", "bytea_int8", "bytea_larger",
	"bytea_reverse", "bytea_smaller", "casefold", "crc32_bytea", "crc32c_bytea", "derf", "derfc",
	"dgamma", "dlgamma", "gist_translate_cmptype_common", "hashbool", "hashboolextended",
	"hashbytea", "hashbyteaextended", "hashcid", "hashcidextended", "hashdate", "hashdateextended",
	"hashxid", "hashxid8", "hashxid8extended", "hashxidextended", "icu_unicode_version",
	"int2_bytea", "int4_bytea", "int8_bytea", "record_larger", "record_smaller",
	"timestamptz_hash", "timestamptz_hash_extended", "timestamptz_mi_interval_at_zone",
	"timestamptz_pl_interval_at_zone", "to_bin32", "to_bin64", "to_oct32", "to_oct64",
	"unicode_assigned", "unicode_version", "uuid_extract_timestamp", "uuid_extract_version",
	"xmltext"
};

/* clang-format on */

#endif /* PAXOS_VALUES_PORTABLE_LIST_H */
