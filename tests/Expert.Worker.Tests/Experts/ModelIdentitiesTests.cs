using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;
using Mesh.Testing;

namespace Expert.Worker.Tests.Experts;

public sealed class ModelIdentitiesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("digests").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_digest_covers_contents_adapters_scales_and_the_template_and_nothing_else()
    {
        var plain = new ExpertSpec { Id = ExpertId.Parse("a"), ModelPath = Write("a.gguf", "weights") };
        var adapted = plain with { Adapters = [new(Write("lora.gguf", "adapter"))] };
        Write("b-00002-of-00002.gguf", "one");
        Write("c-00002-of-00002.gguf", "another");
        ExpertSpec[] different =
        [
            plain, adapted, plain with { ModelPath = Write("other.gguf", "others") }, plain with { ChatTemplate = "{{ messages }}" },
            adapted with { Adapters = [adapted.Adapters[0] with { Scale = 0.5f }] }, adapted with { Adapters = [new(Write("lora2.gguf", "second"))] },
            plain with { ModelPath = Write("b-00001-of-00002.gguf", "weights") }, plain with { ModelPath = Write("c-00001-of-00002.gguf", "weights") },
        ];
        Assert.Distinct(await Task.WhenAll(different.Select(DigestAsync)));

        var copy = new ExpertSpec { Id = ExpertId.Parse("b"), ModelPath = Write("copy.gguf", "weights"), Adapters = [new(Write("l.gguf", "adapter"))], ContextLength = 64 };
        Assert.Equal(await DigestAsync(adapted), await DigestAsync(copy));
    }

    [Fact]
    public async Task A_hash_is_kept_for_the_next_start_until_the_file_changes()
    {
        var (path, kept) = (Write("a.gguf", "weights"), Path.Combine(_folder, "hashes"));
        var (hash, date) = (await new FileHashes(kept).OfAsync(path), File.GetLastWriteTimeUtc(path));
        var (note, noted) = (Directory.GetFiles(kept).Single(), new string('a', 64));
        File.WriteAllText(note, File.ReadAllText(note).Replace(hash, noted));
        Assert.Equal(noted, await new FileHashes(kept).OfAsync(path));

        File.SetLastWriteTimeUtc(path, date.AddMinutes(1));
        Assert.Equal(hash, await new FileHashes(kept).OfAsync(path));
    }

    [Fact]
    public async Task A_kept_hash_is_not_used_for_a_file_of_the_same_size_and_date_that_was_moved_over_it()
    {
        var (path, next, kept) = (Write("a.gguf", "weights"), Write("next", "another"), Path.Combine(_folder, "hashes"));
        Array.ForEach([path, next], file => File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch));
        var (running, wanted) = (new FileHashes(kept), await new FileHashes(null).OfAsync(next));
        Assert.NotEqual(wanted, await running.OfAsync(path));

        File.Move(next, path, overwrite: true);

        Assert.Equal((wanted, wanted), (await new FileHashes(kept).OfAsync(path), await running.OfAsync(path)));
    }

    [Fact]
    public async Task A_file_of_the_same_size_and_date_behind_a_swapped_folder_gets_its_own_hash()
    {
        using var volume = new SecretVolume();
        var (hashes, path) = (new FileHashes(null), Path.Combine(volume.Data, "a.gguf"));
        volume.Update(("a.gguf", "weights"));
        var hash = await hashes.OfAsync(path);
        volume.Update(("a.gguf", "WEIGHTS"));
        Assert.NotEqual(hash, await hashes.OfAsync(path));
    }

    private Task<string> DigestAsync(ExpertSpec spec)
    {
        var expert = new HostedExpert(spec, TimeProvider.System);
        expert.Inspected(new ScriptedLoader().Inspect(spec, 0));
        return new ModelIdentities(new([_folder]), new(null)).DigestAsync(expert);
    }

    private string Write(string name, string content)
    {
        File.WriteAllText(Path.Combine(_folder, name), content);
        return Path.Combine(_folder, name);
    }
}
