using Mesh.Platform.Keys;

namespace Mesh.Platform.Tests.Keys;

public sealed class ApiKeyFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-keys-").FullName;

    private ApiKeyFile Keys => new(Path.Combine(_folder, "deep", "keys"));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_key_is_told_once_and_only_its_hash_is_kept()
    {
        var key = Keys.Add("ann");
        Assert.Equal([new ApiKey("ann", ApiKeyFile.HashOf(key), ApiKeyRole.User)], Keys.List());
        Assert.DoesNotContain(key, File.ReadAllText(Keys.FilePath));
        Assert.NotEqual(key, Keys.Add("bob"));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Keys.FilePath));
        Assert.Equal(["keys"], Directory.GetFiles(Path.GetDirectoryName(Keys.FilePath)!).Select(Path.GetFileName));
    }

    [Fact]
    public void A_key_without_a_role_is_of_before_and_opens_everything_until_it_is_given_one()
    {
        Keys.Add("ann");
        File.AppendAllText(Keys.FilePath, $"old {new string('A', 64)}  # the CI server's\n");
        Assert.Equal([("ann", ApiKeyRole.User, false), ("old", null, true)], Keys.List().Select(k => (k.Name, k.Role, k.IsAdmin)));
        Assert.True(Keys.SetRole("old", ApiKeyRole.User));
        Assert.True(Keys.SetRole("ann", ApiKeyRole.Admin));
        Assert.False(Keys.SetRole("nobody", ApiKeyRole.Admin));
        Assert.Equal([("ann", true), ("old", false)], Keys.List().Select(k => (k.Name, k.IsAdmin)));
        Assert.EndsWith("user  # the CI server's", File.ReadAllLines(Keys.FilePath)[^1]);
    }

    [Fact]
    public void A_revoked_key_is_gone_and_the_rest_of_the_file_stays()
    {
        Keys.Add("ann");
        File.AppendAllText(Keys.FilePath, "# by hand\n");
        Keys.Add("bob");
        Assert.True(Keys.Revoke("ann"));
        Assert.False(Keys.Revoke("ann"));
        Assert.Equal("bob", Assert.Single(Keys.List()).Name);
        Assert.Contains("# by hand", File.ReadAllLines(Keys.FilePath));
    }

    [Fact]
    public void A_key_in_the_place_of_its_name_is_refused_and_not_shown()
    {
        var key = Keys.Add("ann");
        foreach (var act in new Action[] { () => Keys.Add(key), () => Keys.Revoke(key) })
            Assert.Equal("This is an API key, not the name of one: its name is 'ann'.", Assert.Throws<ArgumentException>(act).Message);
        Assert.Single(Keys.List());
    }

    [Theory, InlineData(""), InlineData("two words"), InlineData("# no"), InlineData("ann")]
    [InlineData("\u0430nn"), InlineData("ann\u200b"), InlineData("ann\u3164"), InlineData("\uff41nn"), InlineData("\u0301ann"), InlineData("bob\n")]
    public void A_bad_or_taken_name_is_refused(string name)
    {
        Keys.Add("ann");
        Assert.Throws<ArgumentException>(() => Keys.Add(name));
        Assert.Single(Keys.List());
    }

    [Theory, InlineData("Jos\u00e9"), InlineData("Иван-laptop"), InlineData("美咲"), InlineData("प्रिया")]
    public void A_name_may_be_in_any_alphabet(string name)
    {
        Keys.Add(name);
        Assert.Equal(name, Assert.Single(Keys.List()).Name);
    }

    [Fact]
    public void Both_forms_of_an_accent_are_one_name_and_stored_names_stay_as_they_are()
    {
        Keys.Add("mesh-governance");
        File.AppendAllText(Keys.FilePath, $"local {new string('a', 64)} user\nJose\u0301 {new string('b', 64)} user\n");
        Assert.Equal(["mesh-governance", "local", "Jose\u0301"], Keys.List().Select(key => key.Name));
        Assert.Contains("already exists", Assert.Throws<ArgumentException>(() => Keys.Add("Jos\u00e9")).Message);
        Assert.NotNull(Keys.Replace("local"));
        Assert.True(Keys.Revoke("Jos\u00e9"));
        Assert.Equal(2, Keys.List().Count);
    }

    [Fact]
    public void A_malformed_file_is_left_as_it_is()
    {
        Keys.Add("ann");
        File.AppendAllText(Keys.FilePath, "rubbish\n");
        var before = File.ReadAllText(Keys.FilePath);
        Assert.Contains("line 2", Assert.Throws<InvalidDataException>(() => Keys.Add("bob")).Message);
        Assert.Throws<InvalidDataException>(() => Keys.Revoke("ann"));
        Assert.Equal(before, File.ReadAllText(Keys.FilePath));
    }

    [Fact]
    public async Task Keys_that_are_made_at_the_same_time_are_all_kept()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(n => Task.Run(async () =>
        {
            for (var tries = 0; tries < 1000; tries++)
                try
                {
                    Keys.Add($"key-{n}");
                    return;
                }
                catch (IOException)
                {
                    await Task.Delay(1);
                }
        })));
        Assert.Equal(8, Keys.List().Count);
    }
}
