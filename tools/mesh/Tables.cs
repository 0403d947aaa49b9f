using Spectre.Console;

namespace Mesh.Tool;

/// <summary>Tables and grids for people. Their cells are plain text.</summary>
internal static class Tables
{
    public static Table Table(params string[] columns)
    {
        var table = new Table { Border = TableBorder.Rounded };
        foreach (var column in columns)
            table.AddColumn(Markup.Escape(column));
        return table;
    }

    public static string[] Cells(params string[] cells) => [.. cells.Select(Plain.Markup)];

    public static Grid Grid() => new Grid().AddColumn(new GridColumn().NoWrap()).AddColumn();

    public static void Row(Grid grid, string name, string value) => grid.AddRow(Cells(name, value));
}
