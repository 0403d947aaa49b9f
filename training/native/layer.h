// One layer of a Llama model, forward and back. FEED_FORWARD and EPSILON come from the compiler's options.
#pragma once
#include "attention.h"
#include "linear.h"

// RMS norm.
class Norm {
public:
    void load(const float* weights) {
        for (int i = 0; i < WIDTH; i++)
            _weights[i] = weights[i], _inverses[i] = weights[i] == 0 ? 0 : 1 / weights[i];
    }

    void forward(const float* states, int tokens, Left& output) {
        output.shape(tokens, WIDTH);
        _scales.resize(tokens);
        for (int t = 0; t < tokens; t++, states += WIDTH) {
            float squares = 0, row[WIDTH];
            for (int i = 0; i < WIDTH; i++)
                squares += states[i] * states[i];
            float scale = _scales[t] = 1 / std::sqrt(squares / WIDTH + float(EPSILON));
            for (int i = 0; i < WIDTH; i++)
                row[i] = states[i] * scale * _weights[i];
            output.put(t, row);
        }
    }

    // Adds to `gradient`. The input follows from the output, so it need not be kept.
    void backward(Left& output, const float* output_gradient, float* gradient) const {
        for (int t = 0; t < output.height * SIDE; t++, output_gradient += WIDTH, gradient += WIDTH) {
            float row[WIDTH], along = 0, scale = _scales[t];
            for (int i = 0; i < WIDTH; i += SIDE)
                std::transform(output.at(t, i), output.at(t, i) + SIDE, row + i, widen);
            for (int i = 0; i < WIDTH; i++)
                along += row[i] * output_gradient[i] / WIDTH;
            for (int i = 0; i < WIDTH; i++)
                gradient[i] += scale * (output_gradient[i] * _weights[i] - row[i] * _inverses[i] * along);
        }
    }

private:
    float _weights[WIDTH], _inverses[WIDTH];
    Buffer _scales;
};

class Layer {
public:
    Norm attention_norm, feed_norm;
    // qkv: the three matrices below each other. up: 16 rows of the gate, 16 of the values, and so on, so that one block of the product holds both.
    Linear qkv, out, up, down;

    void forward(float* states, int tokens, Attention& attention) {
        _qkv.resize(std::max<size_t>(_qkv.size(), tokens * QKV));
        attention_norm.forward(states, tokens, qkv.input);
        qkv.forward(into<false>(_qkv.data(), QKV));
        float* mixed = scratch(0, tokens * WIDTH);
        attention.forward(_qkv.data(), mixed);
        fill(out.input, mixed, tokens, WIDTH);
        out.forward(into<true>(states, WIDTH));
        feed_norm.forward(states, tokens, up.input);
        down.input.shape(tokens, FEED_FORWARD);
        _slopes.shape(tokens, 2 * FEED_FORWARD);
        up.forward([&](int m, int n, const Sums& sums) { activate(sums, down.input[m][n / 2], n % 2 * LANES, _slopes[m][n]); });
        down.forward(into<true>(states, WIDTH));
    }

    // Turns the gradient of the layer's output into that of its input, and trains on the way.
    void backward(float* gradient, int tokens, Attention& attention, float rate) {
        static Left narrowed;
        float *inner = scratch(0, tokens * WIDTH), *wide = scratch(1, tokens * QKV);
        down.backward(fill(narrowed, gradient, tokens, WIDTH), rate, [&](int m, int n, const Sums& sums) {
            for (int half = 0; half < 2; half++)
                for (int i = 0; i < SIDE; i++) {
                    Short* __restrict slopes = _slopes[m][2 * n + half].at[i];
                    const float* __restrict changes = sums.at[i] + half * LANES;
#pragma omp simd
                    for (int j = 0; j < LANES; j++)
                        slopes[j] = narrow(widen(slopes[j]) * changes[j]), slopes[LANES + j] = narrow(widen(slopes[LANES + j]) * changes[j]);
                }
        });
        up.backward(_slopes, rate, into<false>(inner, WIDTH));
        feed_norm.backward(up.input, inner, gradient);
        out.backward(fill(narrowed, gradient, tokens, WIDTH), rate, into<false>(inner, WIDTH));
        attention.backward(_qkv.data(), inner, wide);
        qkv.backward(fill(narrowed, wide, tokens, QKV), rate, into<false>(inner, WIDTH));
        attention_norm.backward(qkv.input, inner, gradient);
    }

private:
    Buffer _qkv;
    Left _slopes;  // Of SwiGLU's result by gate and by value.

    // SwiGLU: gate * sigmoid(gate) * value.
    static void activate(const Sums& sums, Block& results, int column, Block& slopes) {
        constexpr int COUNT = SIDE * LANES;
        float gates[COUNT], values[COUNT];
        Short result[COUNT], by_gate[COUNT], by_value[COUNT];
        for (int i = 0; i < SIDE; i++)
            lanes(gates + i * LANES) = lanes(sums.at[i]), lanes(values + i * LANES) = lanes(sums.at[i] + LANES);
        for (int i = 0; i < COUNT; i++) {
            float opening = 1 / (1 + std::exp(std::clamp(-gates[i], -50.f, 50.f))), silu = gates[i] * opening;
            result[i] = narrow(silu * values[i]), by_gate[i] = narrow(values[i] * (opening + silu * (1 - opening))), by_value[i] = narrow(silu);
        }
        for (int i = 0; i < SIDE; i++) {
            memcpy(results.at[i] + column, result + i * LANES, LANES * sizeof(Short));
            memcpy(slopes.at[i], by_gate + i * LANES, LANES * sizeof(Short));
            memcpy(slopes.at[i] + LANES, by_value + i * LANES, LANES * sizeof(Short));
        }
    }

    static Left& fill(Left& matrix, const float* rows, int tokens, int columns) {
        matrix.shape(tokens, columns);
        for (int t = 0; t < tokens; t++)
            matrix.put(t, rows + t * columns);
        return matrix;
    }

    // All layers share it, so it stays in the cache.
    static float* scratch(int number, size_t size) {
        static Buffer buffers[2];
        buffers[number].resize(std::max(buffers[number].size(), size));
        return buffers[number].data();
    }
};
