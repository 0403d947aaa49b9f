using System.Globalization;
using CsvHelper;
using ExcelDataReader;
using ExcelNumberFormat;
using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>Spreadsheets. Their rows are streamed, so a long one needs no more memory than its text.</summary>
internal static class SheetText
{
    /// <param name="separator">Null: the file shows it.</param>
    public static Document ReadCsv(byte[] bytes, char? separator)
    {
        var document = new DocumentBuilder();
        string? warning = null;
        using var reader = CsvReader.Create(new StringReader(PlainText.Decode(bytes)), new CsvReaderOptions
        {
            Separator = separator,
            HasHeader = false,
            TrimWhitespace = true,
            TrackLineNumbers = true,
            // A quote within a cell, as in 24", can mean only itself.
            OnMalformedRecord = row => warning ??= row.Reason == CsvMalformedReason.StrayQuote ? null
                : $"A quote in line {row.LineNumber} does not match, so cells there may have run together.",
        });
        document.Table(Rows());
        return document.Build(warning);

        IEnumerable<IEnumerable<string>> Rows()
        {
            while (reader.Read())
                yield return Enumerable.Range(0, reader.FieldCount).Select(i => reader.GetString(i));
        }
    }

    public static Document ReadExcel(Stream file)
    {
        var (document, formats) = (new DocumentBuilder(), new Dictionary<string, NumberFormat>());
        using var reader = ExcelReaderFactory.CreateOpenXmlReader(file, new() { SinglePassMode = true });
        var hasCells = false;
        do
        {
            document.Heading(1, reader.Name ?? "");
            document.Table(Rows());
        }
        while (reader.NextResult());
        return hasCells ? document.Build() : throw Refusals.Empty();

        IEnumerable<IEnumerable<string>> Rows()
        {
            while (reader.Read())
                yield return Enumerable.Range(0, reader.FieldCount).Select(Cell);
        }

        string Cell(int column)
        {
            if (reader.GetValue(column) is not { } value)
                return reader.GetCellError(column) is { } error ? $"#{error}" : "";
            hasCells = true;
            var code = reader.GetNumberFormatString(column) ?? "General";
            return value switch
            {
                string text => text,
                bool truth => truth ? "TRUE" : "FALSE",
                // Excel shows these two in the reader's own locale, and 01/02 would be ambiguous.
                DateTime date when reader.GetNumberFormatIndex(column) is 14 => $"{date:yyyy-MM-dd}",
                DateTime date when reader.GetNumberFormatIndex(column) is 22 => $"{date:yyyy-MM-dd HH:mm}",
                double number when code.Equals("General", StringComparison.OrdinalIgnoreCase) => $"{number:G15}",
                _ => (formats.TryGetValue(code, out var format) ? format : formats[code] = new(code)).Format(value, CultureInfo.InvariantCulture),
            };
        }
    }
}
