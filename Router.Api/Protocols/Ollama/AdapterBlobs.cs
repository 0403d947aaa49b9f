using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Http.Features;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>/api/blobs</c>: the adapters of created models, in the data folder's <c>models</c>. Workers and backups look there.</summary>
internal sealed partial class AdapterBlobs(IConfiguration configuration, ExpertDirectory experts)
{
    private const long MaxBytes = 2L << 30;

    private string Folder => configuration[PathSettings.Data] is { Length: > 0 } data
        ? Path.GetFullPath(Path.Combine(data, "models", "adapters"))
        : throw ApiErrors.Invalid(null, "This router has no data folder, so it cannot keep an adapter. Set Mesh__Data.");

    /// <summary>Null: it was not uploaded.</summary>
    public AdapterSpec? Find(string digest) => SpecOf(digest) is var spec && File.Exists(spec.Path) ? spec : null;

    public async Task UploadAsync(HttpContext context, string digest)
    {
        var spec = SpecOf(digest);
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = MaxBytes;
        DurableFile.MakeFolder(Folder);
        var unfinished = Path.Combine(Folder, $".{Guid.NewGuid():N}.upload");
        try
        {
            await using (var file = File.Create(unfinished))
            {
                await context.Request.Body.CopyToAsync(file, context.RequestAborted);
                file.Flush(flushToDisk: true);
                file.Position = 0;
                if (Convert.ToHexStringLower(await SHA256.HashDataAsync(file, context.RequestAborted)) != spec.Sha256)
                    throw ApiErrors.Invalid("digest", "digest mismatch: the file has changed or was damaged on its way.");
            }
            if (!ModelFiles.IsAdapter(unfinished))
                throw ApiErrors.Invalid(null, "The file is not a LoRA adapter in the GGUF format. "
                    + "To make a model of other weights, add them with `mesh pull FILE` first.");
            if (!File.Exists(spec.Path))
                File.Move(unfinished, spec.Path, overwrite: true);
            DurableFile.FlushFolder(Folder);
        }
        finally
        {
            File.Delete(unfinished);
        }
        context.Response.StatusCode = StatusCodes.Status201Created;
        await PullProgress.SendSuccessAsync(context);
    }

    /// <summary>Deletes the adapters of a model that has gone, unless another one has them.</summary>
    public void Release(NamedModel? gone)
    {
        var used = experts.NamedModels.SelectMany(entry => entry.Model.Adapters ?? []).Concat(experts.Now.All.SelectMany(row => row.Spec.Adapters));
        foreach (var adapter in (gone?.Adapters ?? []).ExceptBy(used.Select(one => one.Path), one => one.Path))
            if (Path.GetDirectoryName(adapter.Path) == Folder)
                DurableFile.Delete(adapter.Path);
    }

    private AdapterSpec SpecOf(string digest) => DigestForm().Match(digest) is { Success: true, Groups: [_, { Value: var hash }] }
        ? new(Path.Combine(Folder, $"{hash}.gguf")) { Sha256 = hash }
        : throw ApiErrors.Invalid("digest", "invalid digest format: expected sha256: and 64 lowercase hex digits.");

    [GeneratedRegex(@"\Asha256[:-]([0-9a-f]{64})\z")]
    private static partial Regex DigestForm();
}
