// A frozen matrix W with a LoRA pair of rank SIDE (Hu et al. 2021, arXiv 2106.09685): y = x W' + (x A') B.
#pragma once
#include "muon.h"

class Linear {
public:
    Left input;  // The caller fills it. It is kept for the way back.

    // weights is (outputs, inputs). a is (SIDE, inputs) and b (SIDE, outputs); both stay the caller's and are trained in place. Null: nothing is trained.
    void load(const float* weights, int outputs, int inputs, float* a, float* b) {
        _forward.fill(inputs, outputs, [=](int k, int n) { return weights[size_t(n) * inputs + k]; });
        if (a)
            _backward.fill(outputs, inputs, [=](int k, int n) { return weights[size_t(k) * inputs + n]; });
        _a.weights = a, _a.columns = inputs, _b.weights = b, _b.columns = outputs;
    }

    bool is_trained() const { return _a.weights; }

    template <class Done>
    void forward(Done done) { apply(input, _forward, _a, _b, _thin, done); }

    // done gets the gradient of the input. Then A and B make a step.
    template <class Done>
    void backward(const Left& gradient, float rate, Done done) {
        static Left thin_gradient;
        apply(gradient, _backward, _b, _a, thin_gradient, done);
        learn(_b, _thin, gradient, rate);
        learn(_a, thin_gradient, input, rate);
    }

private:
    Right _forward, _backward;
    Trained _a, _b;
    Left _thin;

    // x W + (x first') second: the way back has the same form as the way forward.
    template <class Done>
    void apply(const Left& x, const Right& frozen, const Trained& first, const Trained& second, Left& thin, Done done) {
        if (!is_trained())
            return multiply(x, frozen, nullptr, nullptr, done);
        static Right factor;
        factor.fill(first.columns, SIDE, [w = first.weights, c = first.columns](int k, int n) { return w[n * c + k]; });
        thin.shape(x.height * SIDE, SIDE);
        multiply(x, factor, nullptr, nullptr, [&](int m, int n, const Sums& sums) { thin.put(m, n, sums); });
        factor.fill(SIDE, second.columns, [w = second.weights, c = second.columns](int k, int n) { return w[k * c + n]; });
        multiply(x, frozen, &thin, &factor, done);
    }

    static void pair_rows(const Block& block, Pairs& pairs) {
        for (int i = 0; i < SIDE; i += 2)
            for (int j = 0; j < SIDE; j++)
                pairs.at[i / 2][j] = block.at[i][j] | uint32_t(block.at[i + 1][j]) << 16;
    }

    // The gradient is thin' * wide, a sum over the tokens.
    static void learn(Trained& matrix, const Left& thin, const Left& wide, float rate) {
        static std::vector<Block> turned;
        static std::vector<Pairs> column;
        static Buffer gradient;
        turned.resize(thin.height), column.resize(thin.height), gradient.resize(std::max<size_t>(gradient.size(), SIDE * matrix.columns));
        for (int m = 0; m < thin.height; m++)
            for (int i = 0; i < SIDE; i++)
                for (int j = 0; j < SIDE; j++)
                    turned[m].at[i][j] = thin[m][0].at[j][i];
        for (int n = 0; n < wide.width; n++) {
            for (int m = 0; m < wide.height; m++)
                pair_rows(wide[m][n], column[m]);
            Accumulator block;
            for (int m = 0; m < wide.height; m++)
                block.add(turned[m], column[m]);
            into<false>(gradient.data(), matrix.columns)(0, n, block.sums());
        }
        matrix.step(gradient.data(), rate);
    }
};
