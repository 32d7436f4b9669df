import { describe, expect, it } from "vitest";

import {
  formatOfPath,
  readChecksums,
  readItemFile,
  readStoredItems,
} from "../../../../src/core/group/item-file.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { ItemFormat } from "../../../../src/core/spec/array.ts";

function read(content: string | Buffer, format: ItemFormat) {
  const items = readItemFile(Buffer.from(content), format, "in.txt");
  return Array.from({ length: items.count }, (_unused, position) => items.at(position));
}

function refusal(text: string): unknown {
  const message: unknown = expect.stringContaining(text);
  return expect.objectContaining({ code: "FIELD_INVALID", details: { field: "array" }, message });
}

it("takes the format from the extension", () => {
  const formats = ["a.csv", "d/A.TSV", "a.csv.txt", "csv"].map((path) => formatOfPath(path));
  expect(formats).toEqual(["table", "table", "lines", "lines"]);
});

describe("lines", () => {
  it.each<[string, string | Buffer, string[]]>([
    ["nothing", "", []],
    ["a BOM, CRLF and no final newline", "\uFEFFa\r\nb c", ["a", "b c"]],
    ["blank lines", "\n a \n \t\r\n\nb\n", [" a ", "b"]],
    ["lone CRs", "a\rb\r", ["a", "b"]],
    ["UTF-16", Buffer.from("\uFEFFé\r\nb", "utf16le"), ["é", "b"]],
    ["find -print0", "./a\nb\0./c\r\0", ["./a\nb", "./c\r"]],
    ["one-letter names between NULs", "a\0b\0", ["a", "b"]],
  ])("reads %s", (_name, content, expected) => {
    expect(read(content, "lines").map(({ text }) => text)).toEqual(expected);
  });

  it.each([
    ["Latin-1", Buffer.from("a\ncafé\n", "latin1")],
    ["byte order mark", Buffer.from("ab\ncd\n", "utf16le")],
    ["byte order mark", Buffer.from("ab", "utf16le").swap16()],
    ["byte order mark", Buffer.from("да\nнет", "utf16le")],
    ["UTF-32", Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0])],
  ])("refuses encoding %#, and names %s", (name, bytes) => {
    expect(() => read(bytes, "lines")).toThrow(refusal(name));
  });

  it.each([
    [Buffer.from("ab\ncd\n", "utf16le"), ["ab", "cd"]],
    [Buffer.from("ab\ncd\n", "utf16le").swap16(), ["ab", "cd"]],
    [Buffer.from("a\0b\0"), ["a", "b"]],
    [Buffer.from("\0\0ab\n\0cd\0"), ["ab\n", "cd"]],
  ])("finds the items that 0.5.0 found in stored file %#", (bytes, expected) => {
    const items = readStoredItems(bytes, "lines", "in.txt");
    const texts = Array.from({ length: items.count }, (_unused, at) => items.at(at).text);
    expect(texts).toEqual(expected);
  });

  it("names the line that is too long", () => {
    const longest = "é".repeat(limits.itemBytesMax / 2);
    expect(() => read(`${longest}\r\n\n${longest}x`, "lines")).toThrow(refusal("line 3 of"));
  });
});

describe("tables", () => {
  const row = { a: "1", b: "2" };

  it.each<[string, string | Buffer, object[]]>([
    ["nothing", "", []],
    ["only a header", "a,b\n", []],
    ["a BOM, semicolons and CRLF", "\uFEFFa;b\r\n1,5;2\r\n", [{ a: "1,5", b: "2" }]],
    ["Excel's Unicode text", Buffer.from("\uFEFFa\tb\r\n1\t2\r\n", "utf16le"), [row]],
    ["lone CRs", "a,b\r1,2", [row]],
    ["a sep line", "sep=|\r\na|b\r\n1|2", [row]],
    ["quotes", '"a;;",b\n"x,""y""\nz",5" disk', [{ a: 'x,"y"\nz', b: '5" disk' }]],
    ["empty rows", ';;\n\na;b\n;\n"";""\n1;2\n \n', [row]],
    ["empty columns", ",a,b,,\n,1,2,,,\n", [row]],
    ["spaces after separators", 'a, b\n1,  "2"', [row]],
    ["spaces that are data", "a,b\n1, 2", [{ a: "1", b: " 2" }]],
    ["a short row", "a,b\n1\n", [{ a: "1", b: "" }]],
    ["one column", 'a\n"1,5"\nx\n', [{ a: "1,5" }, { a: "x" }]],
    [
      "headings",
      "First Name, Prénom ,Price ($),2nd\na,b,c,d",
      [{ First_Name: "a", Prenom: "b", Price: "c", _2nd: "d" }],
    ],
  ])("reads %s", (_name, content, expected) => {
    expect(read(content, "table").map(({ variables }) => variables)).toEqual(expected);
  });

  it("uses the first cell as the item", () => {
    expect(read("b,a\nx,y", "table")[0]?.text).toBe("x");
  });

  it.each([
    ["too many cells", 'a,b\n"1\n",2\n1,2,3', 4],
    ["a value in an unnamed column", ",a\n0,1", 2],
    ["a title above the header", "# Exported today\na;b\n1;2", 2],
    ["an open quote", 'a,b\n1,"2\n3,4\n', 2],
    ["text after a quote", 'a,b\n"1"x,2', 2],
    ["two columns with one name", "\na b,a_b\n", 2],
    ["a reserved name", "BLANKET_ITEM\n1", 1],
    ["a heading without letters", "a,#\n1,2", 1],
    ["__proto__", "__proto__\n1", 1],
    ["a workbook", "PK\u0003\u0004\0\0", 1],
    ["a long row", `a\n${"x".repeat(limits.itemBytesMax + 1)}`, 2],
  ])("refuses %s", (_name, content, line) => {
    expect(() => read(content, "table")).toThrow(refusal(`line ${line} of in.txt`));
  });
});

it.each<ItemFormat>(["lines", "table"])("reads %s up to the limit of an array", (format) => {
  const full = `${format === "table" ? "a,b\n" : ""}${"1,2\n".repeat(limits.arrayItemsMax - 1)}3,4\n`;
  const items = readItemFile(Buffer.from(full), format, "in");
  expect(items.at(limits.arrayItemsMax - 1).text).toMatch(/^3/);
  expect(() => items.at(items.count)).toThrow(RangeError);
  expect(() => read(`${full}5,6`, format)).toThrow(refusal("1000001"));
});

describe("checksums", () => {
  const sha256 = "ab".repeat(32);
  const readSums = (text: string) => readChecksums(Buffer.from(text), "sums");

  it("reads text mode, binary mode and escapes", () => {
    const text = `${sha256}   a\\n\n${sha256.toUpperCase()} *b\r\n\\${sha256}  c\\n\\\\n\n`;
    expect(readSums(text)).toEqual([" a\\n", "b", "c\n\\n"].map((path) => ({ sha256, path })));
  });

  it.each(["abc  a", `${sha256}  `, `\\${sha256}  a\\`])("refuses %s", (line) => {
    expect(() => readSums(`${sha256}  a\n${line}`)).toThrow(refusal("line 2 of sums"));
  });

  it("refuses too many files", () => {
    const text = `${sha256}  a\n`.repeat(limits.uploadedItemsMax + 1);
    expect(() => readSums(text)).toThrow(refusal("10001"));
  });
});
