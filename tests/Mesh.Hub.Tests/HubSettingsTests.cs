namespace Mesh.Hub.Tests;

public sealed class HubSettingsTests
{
    private static readonly string Home = Path.GetFullPath(Path.Combine("any", "home"));

    [Fact]
    public void The_cache_is_that_of_the_hubs_own_tools()
    {
        var user = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        Assert.Equal(Path.Combine(user, ".cache", "huggingface", "hub"), From([]).Cache);
        Assert.Equal(Path.Combine(Home, "huggingface", "hub"), From(new() { ["XDG_CACHE_HOME"] = Home }).Cache);
        Assert.Equal(Path.Combine(Home, "hub"), From(new() { ["XDG_CACHE_HOME"] = "x", ["HF_HOME"] = Home }).Cache);
        Assert.Equal(Path.Combine(user, "x"), From(new() { ["HF_HOME"] = Home, ["HF_HUB_CACHE"] = "~/x" }).Cache);
    }

    [Fact]
    public void A_token_comes_from_a_variable_or_a_file()
    {
        using var folder = new Testing.TemporaryFolder();
        Assert.Null(From(new() { ["HF_HOME"] = folder.Path }).Token);
        folder.Write("token", "hf_file\n");
        Assert.Equal("hf_file", From(new() { ["HF_HOME"] = folder.Path }).Token);
        File.WriteAllText(Path.Combine(folder.Path, "token"), "hf_wide\r\n", System.Text.Encoding.Unicode);
        Assert.Equal("hf_wide", From(new() { ["HF_HOME"] = folder.Path }).Token);
        Assert.Equal("hf_other", From(new() { ["HF_HOME"] = folder.Path, ["HF_TOKEN_PATH"] = folder.Write("other", "hf_other") }).Token);
        Assert.Equal("hf_typed", From(new() { ["HF_HOME"] = folder.Path, ["HF_TOKEN"] = " hf_typed " }).Token);
        Assert.DoesNotContain("secret", Assert.Throws<HubException>(() => From(new() { ["HF_TOKEN"] = "secret\ntoken" })).Message);
    }

    [Fact]
    public void The_older_variables_count_where_the_newer_are_not_set()
    {
        Dictionary<string, string> variables = new() { ["HF_HOME"] = "x", ["HUGGINGFACE_HUB_CACHE"] = Home, ["HUGGING_FACE_HUB_TOKEN"] = "hf_old" };
        Assert.Equal((Home, "hf_old"), (From(variables).Cache, From(variables).Token));
        Assert.Contains(("HUGGINGFACE_HUB_CACHE", Home), HubSettings.FullPaths(variables.GetValueOrDefault));
        (variables["HF_HUB_CACHE"], variables["HF_TOKEN"]) = (Home + "2", "hf_new");
        Assert.Equal((Home + "2", "hf_new"), (From(variables).Cache, From(variables).Token));
    }

    [Theory, InlineData("hub.example"), InlineData("file:///hub"), InlineData("http://user:secret@127.0.0.1")]
    public void A_wrong_endpoint_is_refused(string endpoint) =>
        Assert.DoesNotContain("secret", Assert.Throws<HubException>(() => From(new() { ["HF_ENDPOINT"] = endpoint })).Message);

    private static HubSettings From(Dictionary<string, string> variables) => HubSettings.From(variables.GetValueOrDefault);
}
