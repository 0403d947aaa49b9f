using Mesh.Contracts.Experts;
using Mesh.Contracts.Tokens;
using Mesh.Inference.Native;
using Mesh.Templates;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Tokenizer;

/// <summary>
/// Makes the constraints of a loaded model on the thread pool. No task faults: without its result the expert only foresees the router's draws
/// less well. Safe for concurrent use.
/// </summary>
internal sealed partial class ConstraintReader(ModelHandle model, ExpertSpec spec, InferenceOptions options, ILogger logger)
{
    private readonly Lock _gate = new();

    /// <summary>It is made when it is first asked for, because most answers need none.</summary>
    public Task<ITokenizer?> Tokenizer
    {
        get
        {
            lock (_gate)
                return field ??= Task.Run(() => WithModel<ITokenizer>(() => ModelTokenizer.Over(model, spec, options.Time)));
        }
    }

    public Task<Func<ITokenConstraint?>?> ReadAsync(byte[] form) => Task.Run(async () =>
        options.Forms is { } compile && await Tokenizer is { } tokenizer ? WithModel(() => Prepare(compile(tokenizer, form))) : null);

    /// <summary>The first constraint may take long to make, so it is made here and not on the decode thread.</summary>
    private static Func<ITokenConstraint?> Prepare(Func<ITokenConstraint?> begin)
    {
        var first = begin();
        return () => Interlocked.Exchange(ref first, null) ?? begin();
    }

    /// <summary>The expert may be unloaded meanwhile.</summary>
    private T? WithModel<T>(Func<T> work) where T : class
    {
        var isHeld = false;
        try
        {
            model.DangerousAddRef(ref isHeld);
            return work();
        }
        catch (Exception fault)
        {
            // Its message may quote a user's schema.
            if (isHeld)
                LogUnread(logger, spec.Id.Value, fault.GetType().Name);
            return null;
        }
        finally
        {
            if (isHeld)
                model.DangerousRelease();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Expert {Expert} cannot follow an answer's constraint ({Fault}). That answer may be slower.")]
    private static partial void LogUnread(ILogger logger, string expert, string fault);
}
