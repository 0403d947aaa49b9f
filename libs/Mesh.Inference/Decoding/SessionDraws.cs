using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;
using Mesh.Inference.Tokenizer;
using Mesh.Sampling;

namespace Mesh.Inference.Decoding;

/// <summary>What a session's steps have told of the way that its router draws. For the decode thread.</summary>
/// <param name="vocabulary">The number of the model's tokens.</param>
internal sealed class SessionDraws(ConstraintReader reader, int vocabulary)
{
    private readonly TokenValues _biases = new();
    private Task<Func<ITokenConstraint?>?>? _form;
    private byte[] _encoded = [];
    private DrawSettings? _settings;

    /// <summary>As of the last <see cref="Follow"/>. Null while the draws cannot be foreseen.</summary>
    public DrawForecast? Forecast { get; private set; }

    /// <summary>The form is compiled on another thread while the prompt is read.</summary>
    public void OnAdmitted(StepRequest request)
    {
        if (request.Sampling.Form is { } form)
            (_form, Forecast) = (reader.ReadAsync(form), null);
    }

    /// <summary>Takes over the step's settings. It never waits: until the form and the tokenizer are there, steps get no continuation.</summary>
    public DrawForecast? Follow(StepRequest request)
    {
        var encoded = request.Sampling.Settings;
        if (!encoded.SequenceEqual(_encoded))
            (_settings, Forecast) = (DrawSettings.Read(_encoded = encoded.ToArray()), null);
        // A step without settings tells only the temperature and the key.
        if (encoded.IsEmpty && (_settings?.Options.Temperature, _settings?.Key) != (request.DraftTemperature, request.DraftKey))
            (_settings, Forecast) = (new(new() { Temperature = request.DraftTemperature }, default, vocabulary, 0, request.DraftKey), null);
        if (!request.Biases.IsSameAs(_biases))
        {
            _biases.CopyFrom(request.Biases);
            Forecast = null;
        }
        return Forecast ??= _settings is { } settings && settings.VocabularySize <= vocabulary ? Begin(settings) : null;
    }

    private DrawForecast? Begin(DrawSettings settings)
    {
        var (form, tokenizer) = (settings.IsConstrained ? _form : null, settings.Options.Dry is null ? null : reader.Tokenizer);
        if (form is { IsCompleted: false } || tokenizer is { IsCompleted: false })
            return null;
        var biases = _biases.Count == 0 ? null : _biases.Ids.ToArray().Zip(_biases.Values.ToArray()).ToDictionary();
        return new(settings with { Options = settings.Options with { LogitBias = biases } }, tokenizer?.Result, form?.Result);
    }
}
