namespace Architecture.Tests.Folders;

public sealed class FolderCyclesTests
{
    private const string Tools = """
        namespace Shop;
        class Price { public const int Max = 9; }
        class Box<T>;
        class SoldAttribute : System.Attribute;
        static class Texts { public static int Words(this string text) => 0; }
        static class Routes { public static void MapShop(this WebApplication app) { } }
        static class Numbers { extension(int number) { public bool IsDozen => number == 12; } }
        """;

    [Theory]
    [InlineData("class Cart { Price? _price; }", "Price")]
    [InlineData("class Cart { global::Shop.Price? _price; }", "Price")]
    [InlineData("class Cart { int _max = Price.Max; }", "Price")]
    [InlineData("class Cart { string _name = nameof(Price); }", "Price")]
    [InlineData("class Cart { object _box = new Box<int>(); }", "Box")]
    [InlineData("class Cart { void Map(WebApplication app) => app.MapGet(() => Price.Max); }", "Price")]
    [InlineData("using static Shop.Price; class Cart { int _max = Max; }", "Price")]
    [InlineData("using Cost = Shop.Price; class Cart { Cost? _cost; }", "Price")]
    [InlineData("[Sold] class Cart;", "SoldAttribute")]
    [InlineData("class Cart { int Count(string text) => text.Words(); }", "Texts")]
    [InlineData("class Cart { void Map(WebApplication app) => app.MapShop(); }", "Routes")]
    [InlineData("class Cart { void Map(WebApplication? app) => app?.MapShop(); }", "Routes")]
    [InlineData("class Cart { bool _isDozen = 12.IsDozen; }", "Numbers")]
    public void Every_way_to_name_a_type_is_a_use(string code, string type) =>
        Assert.Equal([new("Carts/Cart.cs", "", type)], Source(("Tools.cs", Tools), ("Carts/Cart.cs", $"namespace Shop.Carts; {code}")).Uses);

    [Theory]
    [InlineData("class Cart { int Price { get; } int Twice => 2 * Price; }")]
    [InlineData("record Cart(int Price) { Cart Free => this with { Price = 0 }; string Name => nameof(Price); }")]
    [InlineData("class Cart { object Of(Offer offer) => offer is { Price: 1 } ? offer.Price : new Offer(Price: 2) { Price = 3 }; }")]
    [InlineData("class Cart { int Words() => 0; int Count => this.Words(); }")]
    [InlineData("class Price; class Cart { Price? _price; }")]
    [InlineData("\n/// <see cref=\"Price\"/>\nclass Cart { string _name = \"Price\"; }")]
    public void What_is_only_named_like_a_type_is_no_use(string code) =>
        Assert.Empty(Source(("Tools.cs", Tools), ("Carts/Cart.cs", $"namespace Shop.Carts; {code}")).Uses);

    [Fact]
    public void A_cycle_is_told_once_with_a_file_and_a_type_for_each_edge() => Assert.Equal(
        ["A -> B -> C -> A: A/One.cs uses Two; B/Deep/Two.cs uses Three; C/Three.cs uses One"],
        FolderCycles.Find(Source(
            ("A/One.cs", "using Shop.B.Deep; namespace Shop.A; class One : Two;"),
            ("B/Deep/Two.cs", "namespace Shop.B.Deep; class Two { C.Three? _next; }"),
            ("C/Three.cs", "using Shop.A; namespace Shop.C; class Three { One? _next; }"),
            ("D/Four.cs", "namespace Shop.D; class Four : A.One;")).Uses));

    [Fact]
    public void The_files_of_a_folder_are_one_more_node_beside_its_subfolders() => Assert.Equal(
        ["A/*.cs -> A/B -> A/*.cs: A/One.cs uses Two; A/B/Two.cs uses Zero"],
        FolderCycles.Find([new("A/One.cs", "A/B", "Two"), new("A/B/Two.cs", "A", "Zero")]));

    [Fact]
    public void A_folder_counts_with_all_below_it() =>
        Assert.Single(FolderCycles.Find([new("A/X/One.cs", "B", "Two"), new("B/Two.cs", "A/Y", "Three")]));

    [Fact]
    public void Two_ways_to_one_folder_are_no_cycle() =>
        Assert.Empty(FolderCycles.Find([new("Top.cs", "A", "One"), new("Top.cs", "B", "Two"), new("A/One.cs", "B", "Two"), new("B/C/Three.cs", "B", "Two")]));

    [Fact]
    public void A_type_in_another_namespace_or_in_none_is_found() => Assert.Equal(
        ["A/Moved.cs must have the namespace Shop.A.", "Bare.cs must have the namespace Shop."],
        Source(("A/Moved.cs", "namespace Shop.B; class Moved;"), ("A/One.cs", "namespace Shop.A; class One;"), ("Bare.cs", "class Bare;"), ("Program.cs", "return 0;"))
            .WrongNamespaces);

    private static ProjectSource Source(params (string Path, string Text)[] files) => new("Shop", files);
}
